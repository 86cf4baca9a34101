// The names by which other commands recognise a folder of `gimps-node work`.

/** The subfolder for save files, the lock and the status. */
export const DATA_DIR = "gimps-data";
/** Its name in that subfolder. */
export const STATUS_FILE = "status.json";
