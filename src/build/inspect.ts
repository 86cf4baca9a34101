// Lets `npm run dev` take Node's --inspect[=PORT] and --inspect-wait[=PORT] among the program's own options.
// NODE_OPTIONS would attach the debugger to npm instead.
import { open } from "node:inspector";

const OPTION = /^--inspect(-wait|-brk)?(?:=(\d+))?$/;

const index = process.argv.findIndex((argument) => OPTION.test(argument));
if (index !== -1) {
	const [, waits, port = process.debugPort] = OPTION.exec(process.argv.splice(index, 1)[0]!)!;
	open(Number(port), "127.0.0.1", waits !== undefined);
}
// Clear Node's flags, because child processes and threads would inherit them and may run in another folder.
process.execArgv = [];
