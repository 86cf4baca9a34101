// Distinguishes local disks from file systems that other hosts may share.
import { statfsSync } from "node:fs";
import { attempt } from "../common/attempt.ts";

/** The file system type numbers that statfs(2) reports on Linux. */
const LOCAL_FILE_SYSTEMS = {
	ext4: 0xef_53,
	xfs: 0x58_46_53_42,
	btrfs: 0x91_23_68_3e,
	zfs: 0x2f_c1_2f_c1,
	f2fs: 0xf2_f5_20_10,
	tmpfs: 0x01_02_19_94,
	overlay: 0x79_4c_76_30,
};

/** Whether the path is known to be on a local disk. Always false on systems other than Linux. */
export function isOnLocalDisk(path: string): boolean {
	if (process.platform !== "linux") return false;
	return attempt(() => Object.values(LOCAL_FILE_SYSTEMS).includes(statfsSync(path).type), false);
}
