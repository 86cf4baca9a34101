// Preloaded into the nodes of a test, with the seed in the URL's query. It makes Math.random()
// repeatable, with which a node chooses its peers. Keys come from node:crypto, and stay random.
const optionValue = (name) => new RegExp(`--${name}[ =](\\d+)`).exec(process.argv.join(" "))?.[1];

// The nodes of a cluster inherit this module, and each needs its own sequence.
const index = Number(optionValue("port")) - Number(process.env["TEST_BASE_PORT"]) + 1 || 0;
process.env["TEST_BASE_PORT"] ??= optionValue("base-port") ?? "5001";

// The Lehmer generator "MINSTD".
const MODULUS = 2 ** 31 - 1;
let state = 1 + ((Number(new URL(import.meta.url).search.slice(1)) + index * 0x9e37_79b1) % (MODULUS - 1));
Math.random = () => (state = (state * 48_271) % MODULUS) / MODULUS;
