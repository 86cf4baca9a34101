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
/** How many of the smallest primes are sieved with precomputed bit patterns, and how many of them in one pass. */
const PATTERN_COUNT: i32 = 36;
const PATTERNS_PER_PASS: i32 = 6;
/**
 * The patterns are applied this many bytes at a time. A pattern repeats after fewer than 256 bytes, so PATTERN_BYTES
 * suffices for a chunk that starts anywhere in its period.
 */
const CHUNK_BYTES: u32 = 2048;
const PATTERN_BYTES: i32 = 256 + CHUNK_BYTES;
/** Primes below this limit, except the PATTERN_COUNT smallest, have their many multiples cleared eight at a time. */
const MAX_PRIME_BY_EIGHTS: u32 = 4096;

/** Where the sieve's arrays begin. The divisibility tests in the same module keep their constants at address 1024. */
const FIRST_FREE_ADDRESS: usize = 2048;
/** The size of an array with 32 bits for each prime. Loops over four primes at a time may use three more entries. */
const ARRAY_BYTES: usize = 4 * MAX_PRIMES + 64;
/** All odd primes. The arrays after it have an entry for each prime r that is in use for the current exponent. */
const ODD_PRIMES: usize = FIRST_FREE_ADDRESS;
/** r as an integer, and 1 / r as a float. */
const PRIMES: usize = ODD_PRIMES + ARRAY_BYTES;
const RECIPROCALS: usize = PRIMES + ARRAY_BYTES;
/**
 * Modulo r, root = -1 / (2 p modulus) and slope = -1 / modulus, so r divides the candidates with the index
 * j = root + slope * residue.
 */
const ROOTS: usize = RECIPROCALS + ARRAY_BYTES;
const SLOPES: usize = ROOTS + ARRAY_BYTES;
/** (root - segmentFirst) mod r, which is the same for all classes of a segment. */
const SEGMENT_ROOTS: usize = SLOPES + ARRAY_BYTES;
/** The first flag that r clears in the current call of sieve(). */
const STARTS: usize = SEGMENT_ROOTS + ARRAY_BYTES;
/** For each pattern, the index in it that lines up with the next chunk. */
const PATTERN_OFFSETS: usize = STARTS + ARRAY_BYTES;
/** Eight bytes, of which the i-th has every bit but the i-th. Loading a mask is faster than a shift by a variable. */
const MASKS: usize = PATTERN_OFFSETS + 4 * PATTERN_COUNT;
const PATTERN_TABLES: usize = MASKS + 16;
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
/** Adding this float to a much smaller one rounds that to an integer, which is then in the low bits of the sum. */
const FLOAT_ROUNDING: f32 = 12582912;
const NO_SEGMENT: u64 = u64.MAX_VALUE;

let primeCount: i32 = 0;
/** The number of primes that are in use for the current exponent. */
let usedCount: i32 = 0;
/** The first j of the segment for which SEGMENT_ROOTS is valid. */
let segmentFirst: u64 = NO_SEGMENT;

/** Finds the first MAX_PRIMES odd primes, and fills MASKS. Must be called once before anything else. */
export function makePrimes(): void {
	for (let i = 0; i < 8; i++) store<u8>(MASKS + i, ~((<u8>1) << (<u8>i)));
	// LIST is borrowed as a sieve with one byte per number (1 = composite). All primes needed are below 2^18, so sieving
	// up to 2^9 is enough.
	const end: u32 = 1 << 18;
	for (let n: u32 = 3; primeCount < MAX_PRIMES; n += 2) {
		if (load<u8>(LIST + n) != 0) continue;
		store<u32>(ODD_PRIMES + 4 * primeCount, n);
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
	segmentFirst = NO_SEGMENT;
	memory.fill(PATTERN_TABLES, ALL_FLAGS_SET, PATTERN_COUNT * PATTERN_BYTES);
	for (let i = 0; i < count; i++) {
		const r = load<u32>(ODD_PRIMES + 4 * i);
		if (<u64>r >= 2 * <u64>p + 1) break;
		if (modulus % r == 0 || p % r == 0) continue;
		const twoP = (2 * <u64>p) % r;
		const inverse = inverseMod((twoP * modulus) % r, r);
		// The entry is written four times, so that a last, incomplete group of four primes repeats this one.
		const offset = 4 * usedCount;
		v128.store(PRIMES + offset, i32x4.splat(r));
		v128.store(RECIPROCALS + offset, f32x4.splat(<f32>1 / <f32>r));
		v128.store(ROOTS + offset, i32x4.splat(<u32>(r - inverse)));
		v128.store(SLOPES + offset, i32x4.splat(<u32>(r - ((twoP * inverse) % r))));
		if (usedCount < PATTERN_COUNT) {
			const pattern = PATTERN_TABLES + usedCount * PATTERN_BYTES;
			for (let j: u32 = 0; j < 8 * PATTERN_BYTES; j += r) clearBit(pattern + (j >> 3), j);
		}
		usedCount++;
	}
}

/**
 * Sieves first <= j < first + length, where length <= MAX_SEGMENT_LENGTH and residue < 2^13. Returns the number of
 * remaining candidates.
 */
export function sieve(residue: u32, first: u64, length: i32): i32 {
	if (first != segmentFirst) setSegment(first);
	findStarts(residue);
	// Sieve with the small primes by bit patterns, the medium ones eight bits at a time, and the large ones bit by bit.
	applyPatterns(length);
	let i = PATTERN_COUNT;
	for (; i < usedCount && primeAt(i) < MAX_PRIME_BY_EIGHTS; i++) clearByEights(primeAt(i), startAt(i), length);
	clearLargePrimes(i, length);
	return listCandidates(length);
}

function primeAt(i: i32): u32 {
	return load<u32>(4 * i, PRIMES);
}

function startAt(i: i32): u32 {
	return load<u32>(4 * i, STARTS);
}

function setSegment(first: u64): void {
	segmentFirst = first;
	if (usedCount == 0) return;
	for (let i = 0; i < usedCount + 3; i++) {
		const r = primeAt(i);
		store<u32>(SEGMENT_ROOTS + 4 * i, load<u32>(ROOTS + 4 * i) + r - <u32>(first % r));
	}
}

/** Computes, for four primes at a time, the index of the first candidate that each divides. */
function findStarts(residue: u32): void {
	const residues = i32x4.splat(residue);
	const rounding = f32x4.splat(FLOAT_ROUNDING);
	const end: usize = 4 * (usedCount + 3);
	for (let at: usize = 0; at < end; at += 16) {
		const r = v128.load(at, PRIMES);
		const j = i32x4.add(v128.load(at, SEGMENT_ROOTS), i32x4.mul(residues, v128.load(at, SLOPES)));
		// j / r is below 2^14, so the float's error is far below 1/2, and -r < rest < r.
		const quotient = f32x4.mul(f32x4.convert_i32x4_s(j), v128.load(at, RECIPROCALS));
		const rest = i32x4.sub(j, i32x4.mul(i32x4.sub(f32x4.add(quotient, rounding), rounding), r));
		// Read as an unsigned number, a negative rest is larger than rest + r.
		v128.store(at, i32x4.min_u(rest, i32x4.add(rest, r)), STARTS);
	}
}

/**
 * Initializes the sieve's bit array, and clears the candidates that one of the smallest primes divides. The pattern for
 * a prime r has a zero in every r-th bit, so it repeats after r bytes. A pattern without a prime has no zero.
 */
function applyPatterns(length: i32): void {
	for (let i = 0; i < min(PATTERN_COUNT, usedCount); i++) {
		// Find a whole-byte offset into the pattern that lines up one of its zeros with the prime's first multiple.
		let bits = primeAt(i) - startAt(i);
		while ((bits & 7) != 0) bits += primeAt(i);
		store<u32>(PATTERN_OFFSETS + 4 * i, bits >> 3);
	}
	const bytes: usize = (length + 7) >> 3;
	for (let done: usize = 0; done < bytes; done += CHUNK_BYTES) {
		const flags = FLAGS + done;
		const end = min<usize>(CHUNK_BYTES, bytes - done);
		memory.fill(flags, ALL_FLAGS_SET, end);
		for (let i = 0; i < min(PATTERN_COUNT, usedCount); i += PATTERNS_PER_PASS) {
			const a = nextPattern(i);
			const b = nextPattern(i + 1);
			const c = nextPattern(i + 2);
			const d = nextPattern(i + 3);
			const e = nextPattern(i + 4);
			const f = nextPattern(i + 5);
			for (let at: usize = 0; at < end; at += 16) {
				const abc = v128.and(v128.and(v128.load(a + at), v128.load(b + at)), v128.load(c + at));
				const def = v128.and(v128.and(v128.load(d + at), v128.load(e + at)), v128.load(f + at));
				v128.store(flags + at, v128.and(v128.and(abc, def), v128.load(flags + at)));
			}
		}
	}
}

/** Returns the address in the i-th pattern that lines up with the next chunk of the flags, and moves on by one chunk. */
function nextPattern(i: i32): usize {
	const pattern = PATTERN_TABLES + i * PATTERN_BYTES;
	if (i >= usedCount) return pattern;
	const offset = load<u32>(PATTERN_OFFSETS + 4 * i);
	store<u32>(PATTERN_OFFSETS + 4 * i, (offset + CHUNK_BYTES) % primeAt(i));
	return pattern + offset;
}

/**
 * Clears the multiples of the primes from the i-th on, two primes at a time. Both clear as many bits as the smaller may
 * need. Some are past the end, but a loop of predictable length is faster than an exact one.
 */
function clearLargePrimes(i: i32, length: u32): void {
	let multiples: u32 = i < usedCount ? length / primeAt(i) : 0;
	for (; i < usedCount; i += 2) {
		const r = primeAt(i);
		const s = primeAt(i + 1);
		while (multiples * r > length) multiples--;
		let j = startAt(i);
		let k = startAt(i + 1);
		let left = multiples;
		do {
			clearFlag(j);
			clearFlag(k);
			j += r;
			k += s;
		} while (left-- > 0);
	}
}

/* @inline */
function clearFlag(j: u32): void {
	store<u8>(j >> 3, load<u8>(j >> 3, FLAGS) & load<u8>(j & 7, MASKS), FLAGS);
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
