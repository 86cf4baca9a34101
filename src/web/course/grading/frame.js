// The script inside the frame of worker-frame.ts. Each message terminates the current worker, and may start a new one.
// The message's first port receives null immediately as an acknowledgement, and later the worker's uncaught errors.
let worker;
addEventListener("message", ({ source: sender, data: { source, command }, ports: [reply, ...ports] }) => {
	if (sender !== parent) return;

	worker?.terminate();
	reply.postMessage(null, []);
	if (command === undefined) return;

	// The worker's script revokes this URL itself.
	const script = new Blob(["URL.revokeObjectURL(location.href);", source], { type: "text/javascript" });
	worker = new Worker(URL.createObjectURL(script));
	worker.addEventListener("error", (event) => {
		event.preventDefault();
		reply.postMessage(event.message ?? "", []);
	});
	worker.postMessage(command, ports);
});
