// How guessing the password is slowed.
import { expect, test } from "vitest";
import { Password } from "../../src/common/password.ts";
import { PasswordCheck } from "../../src/http/password-check.ts";

const basic = (password: string): string => `Basic ${btoa(`:${password}`)}`;

test.each([
	["192.0.2.1", "::ffff:192.0.2.1"],
	["2001:db8::1", "2001:db8::2"],
	["127.0.0.1", "127.0.0.2"],
])("after ten guesses from %s, %s must wait, and others need not", (guesser, sameMachine) => {
	const check = new PasswordCheck(new Password("sesame"));
	for (let guess = 0; guess < 10; guess++) expect(check.check(0, guesser, basic(`${guess}`))).toBe("wrong");
	expect(check.check(0, sameMachine, basic("sesame"))).toBe("must-wait");
	expect(check.check(0, "192.0.2.2", basic("sesame"))).toBe("right");
	expect(check.check(5_000, sameMachine, basic("sesame"))).toBe("right");
	expect(check.check(5_000, guesser, basic("a"))).toBe("wrong");
	expect(check.check(5_000, guesser, basic("b"))).toBe("must-wait");
});

test("a client that repeats an outdated password locks nobody out", () => {
	const check = new PasswordCheck(new Password("sesame"));
	for (let count = 0; count < 100; count++) check.check(0, "::1", basic("outdated"));
	expect(check.check(0, "::1", basic("sesame"))).toBe("right");
});

test("wrong passwords are reported once a minute for each address, and at a limited rate for all", () => {
	const reported: string[] = [];
	const check = new PasswordCheck(new Password("sesame"), (address) => reported.push(address));
	check.check(0, "192.0.2.1", basic("sesame"));
	check.check(0, "192.0.2.1", "");
	expect(reported).toEqual([]);

	for (let second = 0; second < 100; second++) check.check(1_000 * second, "::ffff:192.0.2.1", basic(`${second}`));
	expect(reported).toEqual(["192.0.2.1", "192.0.2.1"]);

	for (let host = 0; host < 250; host++) check.check(100_000, `198.51.100.${host}`, basic("guess"));
	expect(reported.length).toBeLessThan(25);
});
