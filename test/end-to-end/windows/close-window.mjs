// Runs on Windows: close-window.mjs PID: imitates closing the console window of that process, since
// Wine's consoles have no window. Like Windows, it notifies the console's processes one by one, the
// oldest first, and kills each that has not ended within five seconds. Prints the processes that
// had to be killed as a line of JSON.
const ffi = process.getBuiltinModule("node:ffi");
const kernel = new ffi.DynamicLibrary("kernel32.dll");
const call = (name, result, ...given) => kernel.getFunction(name, { return: result, arguments: given });
const text = (words) => ffi.getRawPointer(Buffer.from(`${words}\0`));

const CTRL_CLOSE_EVENT = 2n;
const ALL_ACCESS = 0x1f_ffff;
/** Windows waits five seconds. On a busy machine the time is extended in proportion to the load. */
const TIMEOUT_MS = Math.ceil(5_000 * Math.max(1, loadFactor()));

call("FreeConsole", "i32")();
if (call("AttachConsole", "i32", "u32")(Number(process.argv[2])) === 0) throw new Error("it has no console");
const list = new Uint32Array(64);
const count = call("GetConsoleProcessList", "u32", "pointer", "u32")(ffi.getRawPointer(list), list.length);
call("FreeConsole", "i32")();
const module = call("GetModuleHandleA", "u64", "pointer")(text("kernelbase.dll"));
const routine = call("GetProcAddress", "u64", "u64", "pointer")(module, text("CtrlRoutine"));

const killed = [];
// Wine lists the oldest first.
for (const pid of list.slice(0, count)) {
	if (pid === process.pid) continue;
	const handle = call("OpenProcess", "u64", "u32", "i32", "u32")(ALL_ACCESS, 0, pid);
	if (handle === 0n) continue;
	call(
		"CreateRemoteThread",
		"u64",
		"u64",
		"u64",
		"u64",
		"u64",
		"u64",
		"u32",
		"u64",
	)(handle, 0n, 0n, routine, CTRL_CLOSE_EVENT, 0, 0n);
	if (call("WaitForSingleObject", "u32", "u64", "u32")(handle, TIMEOUT_MS) === 0) continue;
	call("TerminateProcess", "i32", "u64", "u32")(handle, 1);
	killed.push(pid);
}
process.stdout.write(`${JSON.stringify(killed)}\n`);

/** Measures the load: how many times longer 0.2 s of computing takes than on an idle machine. */
function loadFactor() {
	const [started, spent] = [performance.now(), process.cpuUsage()];
	while (process.cpuUsage(spent).user < 200_000);
	return (performance.now() - started) / 200;
}
