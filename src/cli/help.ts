// The text of `gimps-node --help`: how to start a node, and the commands grouped by who needs them. yargs writes the
// help of each command, which has all its options.
import { COMMAND_GROUPS } from "./commands.ts";
import { wrap } from "./terminal/text-width.ts";

const NAME_COLUMNS = 18;
const MIN_COLUMNS = 40;

const OPENING = `Usage: gimps-node --port 5001 --peers 5002,5003

Runs a node of a peer-to-peer search for Mersenne primes.

  --port PORT     TCP port to listen on (default 5001)
  --peers LIST    peers to connect to: PORT or HOST:PORT, separated by commas
  --lan           work with nodes on other machines
  --http PORT     also serve the dashboard on this port
`;
const CLOSING = `Use gimps-node run --help for all node options, or COMMAND --help for help on
a command. See also gimps-node --version and gimps-node completion.
`;

export async function overviewHelp(columns: number): Promise<string> {
	const sections = [OPENING];
	for (const [heading, loaders] of Object.entries(COMMAND_GROUPS)) {
		let section = `${heading}:\n`;
		for (const [name, load] of Object.entries(loaders)) {
			const lines = wrap((await load()).summary, Math.max(columns, MIN_COLUMNS), `  ${name}`.padEnd(NAME_COLUMNS));
			section += `${lines.join("\n")}\n`;
		}
		sections.push(section);
	}

	return [...sections, CLOSING].join("\n");
}
