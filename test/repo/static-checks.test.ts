/** Runs the linters and the formatters. */
import { test } from "vitest";
import { expectCheckToPass } from "../support/static-check.ts";

test.each([
  // The linter analyzes the types anyway, so it also reports their errors.
  ["the code passes the linter and has no type errors", "oxlint", ["--type-aware", "--type-check"]],
  ["the code is formatted (if not, run `pnpm format`)", "oxfmt", ["--check", "."]],
  ["the protos pass the linter", "buf", ["lint"]],
  [
    "the protos are formatted (if not, run `pnpm format`)",
    "buf",
    ["format", "--diff", "--exit-code"],
  ],
] as const)("%s", (_, program, args) => expectCheckToPass(program, args));
