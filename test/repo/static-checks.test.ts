/** Runs the type checker, the linters and the formatters. */
import { expect, test } from "vitest";
import { runToEnd, scriptOf } from "../support/subprocess.ts";

/**
 * The type checker and the linter are Go programs. They run faster with fewer garbage collections, and
 * miss project references if PWD has a symbolic link.
 */
const env = { GOGC: "400", GOMEMLIMIT: "2GiB", PWD: process.cwd() };

test.each([
  // Projects are built in parallel. More checkers in each would only repeat one another's work.
  ["the code has no type errors", "tsc", ["-b", "--checkers", "1"]],
  ["the code passes the linter", "oxlint", ["--type-aware"]],
  ["the code is formatted (if not, run `pnpm format`)", "oxfmt", ["--check", "."]],
  ["the protos pass the linter", "buf", ["lint"]],
  [
    "the protos are formatted (if not, run `pnpm format`)",
    "buf",
    ["format", "--diff", "--exit-code"],
  ],
] as const)("%s", async (_, program, args) => {
  const { passed, output } = await runToEnd([process.execPath, scriptOf(program), ...args], {
    env,
  });
  expect(passed, output).toBe(true);
});
