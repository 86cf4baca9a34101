// The functions that the pages use and that the oldest supported browsers lack. The build puts this
// at the start of every script, so it must not declare any name.
/* oxlint-disable no-extend-native, typescript/unbound-method -- that is what polyfills do */

URL.parse ??= (url, base) => {
	try {
		return base === undefined ? new URL(url) : new URL(url, base);
	} catch {
		return null;
	}
};

Symbol.asyncDispose ??= Symbol("Symbol.asyncDispose");

Promise.withResolvers ??= () => {
	const resolvers = {};
	resolvers.promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }));
	return resolvers;
};

Map.groupBy ??= (items, keyOf) => {
	const groups = new Map();
	for (const [index, item] of [...items].entries()) {
		const key = keyOf(item, index);
		if (groups.has(key)) groups.get(key).push(item);
		else groups.set(key, [item]);
	}
	return groups;
};

Object.groupBy ??= (items, keyOf) => {
	const groups = Map.groupBy(items, (item, index) => String(keyOf(item, index)));
	return Object.assign(Object.create(null), Object.fromEntries(groups));
};

Response.json ??= (value, options) => {
	const headers = new Headers(options?.headers);
	if (!headers.has("content-type")) headers.set("content-type", "application/json");
	return new Response(JSON.stringify(value), { ...options, headers });
};

String.prototype.toWellFormed ??= function () {
	return this.replace(/\p{Surrogate}/gu, "\uFFFD");
};

// Unlike the built-in transfer(), this polyfill leaves the old buffer usable.
ArrayBuffer.prototype.transfer ??= function (byteLength = this.byteLength) {
	const copy = new Uint8Array(byteLength);
	copy.set(new Uint8Array(this, 0, Math.min(byteLength, this.byteLength)));
	return copy.buffer;
};
