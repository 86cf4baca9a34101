// The script inside the frame of worker-frame.ts. It runs one worker at a time, and passes messages between that worker
// and the port that the page sends first. It answers an empty message at once, to show that it is alive.
let worker;

addEventListener("message", ({ source: sender, ports: [page] }) => {
	if (sender !== parent) return;

	page.addEventListener("message", ({ data: { source, message }, ports }) => {
		if (message !== undefined) return worker.postMessage(message, ports);
		if (source === undefined) return page.postMessage({}, []);

		worker?.terminate();
		if (source !== null) worker = startWorker(source, page);
	});
	page.start();
});

function startWorker(source, page) {
	// The worker's script revokes this URL itself.
	const script = new Blob(["URL.revokeObjectURL(location.href);", source], { type: "text/javascript" });
	const url = URL.createObjectURL(script);
	const started = new Worker(url);
	started.addEventListener("message", ({ data }) => page.postMessage({ message: data }, []));
	started.addEventListener("error", (event) => {
		event.preventDefault();
		page.postMessage({ error: event.message ?? "", isOwn: !event.filename || event.filename === url }, []);
	});
	return started;
}
