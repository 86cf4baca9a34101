// Python syntax that MicroPython cannot parse is rewritten. All other code, and the line numbers, stay the same.
import { expect, test } from "vitest";
import { withoutServer, withoutUnpacking } from "../../src/python/syntax.ts";

test.each([
	['for peer in [*STATE["peers"]]:', 'for peer in _list(*STATE["peers"]):'],
	["a = [1, *b, *c, 2]", "a = _list(1, *b, *c, 2)"],
	["a = {*b, 1}", "a = _set(*b, 1)"],
	["return (*a, b)", "return _tuple(*a, b)"],
	['x = {**message, "ttl": ttl - 1}', 'x = _dict(message, {"ttl": ttl - 1})'],
	['x = {"a": [1, 2], "b": 3, **y, **z}', 'x = _dict({"a": [1, 2]}, {"b": 3}, y, z)'],
	['x = {\n\t**y, # all\n\t"a": f(*b),\n}', 'x = _dict(\n\ty, # all\n\t{"a": f(*b)},\n)'],
	["x = [[*a], [*b]]", "x = [_list(*a), _list(*b)]"],
	["for peer in[*a]:", "for peer in _list(*a):"],
	["except (*ERRORS, KeyError):", "except _tuple(*ERRORS, KeyError):"],
	["x = y # copy\n[*a, b].sort()", "x = y # copy\n_list(*a, b).sort()"],
	["x = [*a] == b", "x = _list(*a) == b"],
])("%j becomes %j", (source, rewritten) => {
	expect(withoutUnpacking(source)).toBe(rewritten);
});

test.each([
	"f(*a, **b)",
	"print(*a)",
	"for (first, *others) in a:",
	"x = a[2 * 3]",
	"x = [a * b, 2 ** 3, -1]",
	"# it's [*a]\nx = '[*a]' + \"{**b}\" + '''\n[*c]'''",
	"def f(*args, **more):\n\treturn {'a': 2 ** 3, \"b\": [4 * 5]}",
	"x = [f(*a) for a in b]",
	"x = y\n[*a, b] = c",
	"if x:\n\t(first, *others) = a",
	"x = (f\n(*a))",
])("%j stays as it is", (source) => {
	expect(withoutUnpacking(source)).toBe(source);
});

test("only the functions of a complete node.py remain, with their line numbers", () => {
	const file = [
		"from flask import Flask",
		"app = Flask(__name__)",
		"def respond(",
		"\tmsg_type: str,",
		"):",
		"\treply()",
		"",
		"@app.route('/state')",
		"def state():",
		"\treturn STATE",
		"def reply():",
		"\tpass",
		"if __name__ == '__main__':",
		"\tserve(app)",
	];
	expect(withoutServer(file.join("\n")).split("\n")).toEqual(
		file.map((line, index) => ([2, 3, 4, 5, 6, 10, 11].includes(index) ? line : "")),
	);
	expect(withoutServer("x = 1\ndef respond(): pass")).toBe("x = 1\ndef respond(): pass");
});
