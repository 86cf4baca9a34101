// The names by which other commands recognise a folder of `gimps-node work`.

/** The subfolder for save files, the lock and the status. */
export const DATA_DIR = "gimps-data";
/** The name of the status file in DATA_DIR. */
export const STATUS_FILE = "status.json";
