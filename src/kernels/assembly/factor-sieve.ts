// The sieve for trial factoring, in AssemblyScript. Candidates for factors of 2^p - 1 have the form q = 2kp + 1. The
// caller (engine/factoring/factor-kernel.ts) takes one class of k at a time, k = residue + modulus * j. For a range of
// j, this removes the q that have a small prime factor r, and lists the remaining j for the slower full test.
//
// It is a sieve of Eratosthenes with one flag bit for each j. If r divides the q of some j, it also divides that of
// j + r. So sieve() does the following, only faster:
//
//     set all flags
//     for each prime r:  find the first j whose q it divides, and from there clear every r-th flag
//     list the j whose flag is still set
//
// There is no heap. The constants of the type usize are the addresses of the arrays.

/**
 * The most candidates that one call can sieve, chosen so that their flag bits fit the L1 cache. factor-kernel.ts has
 * the same limit.
 */
const MAX_SEGMENT_LENGTH: i32 = 262144;
const MAX_PRIMES: i32 = 16384;
/** How many of the smallest primes are sieved by ANDing the bit array with a precomputed pattern. */
const PATTERN_COUNT: i32 = 25;
/**
 * The small primes' bit patterns are applied this many bytes at a time. A pattern repeats after fewer than 128 bytes,
 * so PATTERN_BYTES suffices for a chunk that starts anywhere in its period.
 */
const CHUNK_BYTES: u32 = 1024;
const PATTERN_BYTES: i32 = 128 + CHUNK_BYTES;
/** Primes below this limit, except the PATTERN_COUNT smallest, have their many multiples cleared eight at a time. */
const MAX_PRIME_BY_EIGHTS: u32 = 4096;

/** Where the sieve's arrays begin. The divisibility tests in the same module keep their constants at address 1024. */
const FIRST_FREE_ADDRESS: usize = 2048;
/** The address of the array of odd primes, as u32. */
const PRIMES: usize = FIRST_FREE_ADDRESS;
/**
 * The addresses of four arrays of doubles, which hold r, 1 / r, `root` and `slope` for each sieving prime r. Modulo r,
 * root = -1 / (2 p modulus) and slope = 1 / modulus, so r divides the candidates with the index
 * j = root - slope * residue.
 */
const DIVISORS: usize = PRIMES + 4 * MAX_PRIMES;
const RECIPROCALS: usize = DIVISORS + 8 * MAX_PRIMES;
const ROOTS: usize = RECIPROCALS + 8 * MAX_PRIMES;
const SLOPES: usize = ROOTS + 8 * MAX_PRIMES;
/**
 * An array with two u32 per sieving prime: the prime itself (primeAt()) and the first flag that it clears (startAt()).
 */
const STARTS: usize = SLOPES + 8 * MAX_PRIMES;
const PATTERN_TABLES: usize = STARTS + 8 * MAX_PRIMES;
/** The sieve's bit array, one flag per candidate. It is padded on both sides, because the clearing loops overrun it. */
const FLAGS: usize = PATTERN_TABLES + PATTERN_COUNT * PATTERN_BYTES + MAX_PRIME_BY_EIGHTS;
const BYTES_AFTER_FLAGS: i32 = 32768;
/**
 * The address of the sieve's output: each surviving candidate's index in the sieved range, plus 2^52, as a double. The
 * last entry is repeated as padding, because the divisibility test reads up to 64 entries at a time.
 */
export const LIST: usize = FLAGS + MAX_SEGMENT_LENGTH / 8 + BYTES_AFTER_FLAGS;
const PADDING_COUNT: i32 = 64;
/** The bit pattern of the double 2^52. Adding an integer j to it gives the bit pattern of 2^52 + j. */
const BITS_OF_2_TO_52: u64 = 0x4330000000000000;

const ALL_FLAGS_SET: u8 = 255;
const ALL_BUT_LOWEST_BIT: u32 = 0xfffffffe;

let primeCount: i32 = 0;
/** The number of primes that are in use for the current exponent. */
let usedCount: i32 = 0;

/** Finds the first MAX_PRIMES odd primes. Must be called once before anything else. */
export function makePrimes(): void {
	// LIST is borrowed as a sieve with one byte per number (1 = composite). All primes needed are below 2^18, so sieving
	// up to 2^9 is enough.
	const end: u32 = 1 << 18;
	for (let n: u32 = 3; primeCount < MAX_PRIMES; n += 2) {
		if (load<u8>(LIST + n) != 0) continue;
		store<u32>(PRIMES + 4 * primeCount, n);
		primeCount++;
		if (n >= 1 << 9) continue;
		for (let multiple = n * n; multiple < end; multiple += 2 * n) store<u8>(LIST + multiple, 1);
	}
}

/**
 * Prepares the sieve for exponent p with the first `count` primes. It skips p itself, primes large enough to be a
 * candidate q, and divisors of the modulus, which the caller handles by skipping classes.
 */
export function setExponent(p: u32, modulus: u32, count: i32): void {
	usedCount = 0;
	memory.fill(PATTERN_TABLES, ALL_FLAGS_SET, PATTERN_COUNT * PATTERN_BYTES);
	for (let i = 0; i < count; i++) {
		const r = load<u32>(PRIMES + 4 * i);
		if (<u64>r >= 2 * <u64>p + 1) break;
		if (modulus % r == 0 || p % r == 0) continue;
		const twoP = (2 * <u64>p) % r;
		const inverse = inverseMod((twoP * modulus) % r, r);
		const offset = 8 * usedCount;
		store<f64>(DIVISORS + offset, r);
		store<f64>(RECIPROCALS + offset, 1.0 / <f64>r);
		store<f64>(ROOTS + offset, <f64>(r - inverse));
		store<f64>(SLOPES + offset, <f64>((twoP * inverse) % r));
		store<u32>(STARTS + offset, r);
		if (usedCount < PATTERN_COUNT) {
			const pattern = PATTERN_TABLES + usedCount * PATTERN_BYTES;
			for (let j: u32 = 0; j < 8 * PATTERN_BYTES; j += r) clearBit(pattern + (j >> 3), j);
		}
		usedCount++;
	}
}

/**
 * Sieves first <= j < first + length, where length <= MAX_SEGMENT_LENGTH. Returns the number of remaining candidates.
 */
export function sieve(residue: u32, first: u64, length: i32): i32 {
	findStarts(residue, <f64>first);
	// Sieve with the small primes by bit patterns, the medium ones eight bits at a time, and the large ones bit by bit.
	applyPatterns(length);
	let i = min(PATTERN_COUNT, usedCount);
	for (; i < usedCount && primeAt(i) < MAX_PRIME_BY_EIGHTS; i++) clearByEights(primeAt(i), startAt(i), length);
	// Large primes clear floor(length / r) + 1 bits each. The last may be past the end, but a loop of predictable length
	// is faster than an exact one.
	let multiples: u32 = i < usedCount ? length / primeAt(i) : 0;
	for (; i < usedCount; i++) {
		const r = primeAt(i);
		while (multiples * r > <u32>length) multiples--;
		let j = startAt(i);
		for (let n: u32 = 0; n <= multiples; n++) {
			// Clears flag j, which is bit j mod 32 of word j / 32.
			const word = FLAGS + ((j >> 5) << 2);
			store<u32>(word, load<u32>(word) & rotl<u32>(ALL_BUT_LOWEST_BIT, j));
			j += r;
		}
	}
	return listCandidates(length);
}

function primeAt(i: i32): u32 {
	return load<u32>(STARTS + 8 * i);
}

/** Returns the index of the first flag that the i-th prime clears in the current call of sieve(). */
function startAt(i: i32): u32 {
	return load<u32>(STARTS + 8 * i, 4);
}

/**
 * Computes, for each prime, the index of the first candidate that it divides, two primes at a time. At worst, a
 * rounding error lets an extra candidate through the sieve.
 */
function findStarts(residue: u32, first: f64): void {
	for (let at: usize = 0; at < 8 * <usize>usedCount; at += 16) {
		const r = v128.load(DIVISORS + at);
		const root = f64x2.sub(v128.load(ROOTS + at), f64x2.mul(f64x2.splat(residue), v128.load(SLOPES + at)));
		const j = f64x2.sub(root, f64x2.splat(first));
		// j mod r is j - floor(j / r) r, plus r if that is negative.
		const rest = f64x2.sub(j, f64x2.mul(f64x2.floor(f64x2.mul(j, v128.load(RECIPROCALS + at))), r));
		const start = i32x4.relaxed_trunc_f64x2_s_zero(f64x2.add(rest, v128.and(f64x2.lt(rest, f64x2.splat(0.0)), r)));
		// Store both primes' start indices. The last two arguments are the vector lane and the byte offset.
		v128.store32_lane(STARTS + at, start, 0, 4);
		v128.store32_lane(STARTS + at, start, 1, 12);
	}
}

/** Initializes the sieve's bit array, and clears the candidates that one of the smallest primes divides. */
function applyPatterns(length: i32): void {
	const bytes: usize = (length + 7) >> 3;
	memory.fill(FLAGS, ALL_FLAGS_SET, bytes);
	for (let i = 0; i < min(PATTERN_COUNT, usedCount); i++) {
		for (let done: usize = 0; done < bytes; done += CHUNK_BYTES) {
			const pattern = patternAt(i, done);
			const flags = FLAGS + done;
			for (let at: usize = 0; at < CHUNK_BYTES; at += 16) {
				v128.store(flags + at, v128.and(v128.load(flags + at), v128.load(pattern + at)));
			}
		}
	}
}

/**
 * Returns the address in the i-th prime's bit pattern that lines up with byte `done` of the sieve. The pattern for a
 * prime r has a zero in every r-th bit, so it repeats after r bytes.
 */
function patternAt(i: i32, done: usize): usize {
	const r = primeAt(i);
	// Find a whole-byte offset into the pattern that lines up one of its zeros with the prime's first multiple.
	let bits = r - (startAt(i) % r);
	while ((bits & 7) != 0) bits += r;
	return PATTERN_TABLES + i * PATTERN_BYTES + (((bits >> 3) + done) % r);
}

/**
 * Clears every r-th bit, eight at a time. The next eight are r bytes further on, at the same bit positions, which
 * depend only on r modulo 8. For r = 11, the flags 0, 11, 22 ... are the bits 0, 3, 6 ... of the bytes 0, 1, 2 ..., and
 * the flags 88, 99, 110 ... the same bits 11 bytes later.
 */
function clearByEights(r: u32, start: u32, length: i32): void {
	// Move `start` back in steps of r until it is on a byte boundary. The number of steps is (start * r) mod 8, because
	// r * r = 1 (mod 8).
	const from = FLAGS + ((<i32>start - <i32>(r * ((start * r) & 7))) >> 3);
	const end = FLAGS + (length >> 3) + 1;
	switch (r & 7) {
		case 1:
			return clearEights(1, r, from, end);
		case 3:
			return clearEights(3, r, from, end);
		case 5:
			return clearEights(5, r, from, end);
		default:
			return clearEights(7, r, from, end);
	}
}

/**
 * The unrolled loop of clearByEights(). With r = 8 s + m, multiple k is at byte k s + floor(k m / 8), and bit
 * k m modulo 8. After inlining, m is a constant, and so are these bit positions.
 */
/* @inline */
function clearEights(m: i32, r: usize, from: usize, end: usize): void {
	const s = r >> 3;
	for (let first = from; first < end; first += r) {
		let at = first;
		clearBit(at, 0);
		at += s;
		clearBit(at + (m >> 3), m);
		at += s;
		clearBit(at + ((2 * m) >> 3), 2 * m);
		at += s;
		clearBit(at + ((3 * m) >> 3), 3 * m);
		at += s;
		clearBit(at + ((4 * m) >> 3), 4 * m);
		at += s;
		clearBit(at + ((5 * m) >> 3), 5 * m);
		at += s;
		clearBit(at + ((6 * m) >> 3), 6 * m);
		at += s;
		clearBit(at + ((7 * m) >> 3), 7 * m);
	}
}

/* @inline */
function clearBit(byte: usize, bit: i32): void {
	store<u8>(byte, load<u8>(byte) & ~((<u8>1) << (<u8>(bit & 7))));
}

/** Lists the remaining candidates. It writes four entries at a time, which is faster; surplus ones are overwritten. */
function listCandidates(length: i32): i32 {
	// The flags are read in words of 64 bits. Those past the end are cleared first.
	const last = FLAGS + ((length >> 6) << 3);
	store<u64>(last, load<u64>(last) & (((<u64>1) << (length & 63)) - 1));
	let at = LIST;
	for (let j: i32 = 0; j < length; j += 64) {
		const value = BITS_OF_2_TO_52 + j;
		let bits = load<u64>(FLAGS + (j >> 3));
		const end = at + 8 * <usize>popcnt(bits);
		// ctz() is the position of the lowest 1, and `bits &= bits - 1` clears it.
		for (; at < end; at += 32) {
			store<u64>(at, value + ctz(bits));
			bits &= bits - 1;
			store<u64>(at, value + ctz(bits), 8);
			bits &= bits - 1;
			store<u64>(at, value + ctz(bits), 16);
			bits &= bits - 1;
			store<u64>(at, value + ctz(bits), 24);
			bits &= bits - 1;
		}
		at = end;
	}
	const count = <i32>((at - LIST) >> 3);
	if (count > 0) for (let i = 0; i < PADDING_COUNT; i++) store<u64>(at + 8 * i, load<u64>(at - 8));
	return count;
}

/** Returns 1 / a mod r for a prime r, which is a^(r - 2) by Fermat's little theorem. */
function inverseMod(a: u64, r: u64): u64 {
	let inverse: u64 = 1;
	for (let exponent = r - 2; exponent > 0; exponent >>= 1) {
		if ((exponent & 1) != 0) inverse = (inverse * a) % r;
		a = (a * a) % r;
	}
	return inverse;
}
