/** Tests the command-line parsing of `pnpm chaos`. */
import { expect, test } from "vitest";
import { readOptions } from "./options.ts";

test("readOptions parses the options and names the output directory after the seed", () => {
  expect(readOptions(["--minutes", "0.5", "--seed", "7", "--only", "kill,pause"])).toMatchObject({
    minutes: 0.5,
    seed: 7,
    nodes: 5,
    only: ["kill", "pause"],
    out: ".raftarium/chaos-7",
  });
});

test.each([
  [["--minutes", "0"], 'cannot read --minutes: expected a number above 0, up to 1440, got "0"'],
  [["--minutes", "soon"], 'got "soon"'],
  [["--seed", "-1"], "--seed"],
  [["--seed=-1"], 'cannot read --seed: expected a whole number from 0 to 4294967295, got "-1"'],
  [["--nodes", "2"], 'cannot read --nodes: expected a whole number from 3 to 9, got "2"'],
  [["--only", "kill,rain"], "cannot read --only: expected one or more of partition"],
  [["--fast"], "--fast"],
  [["--actions", "nowhere.json"], "cannot read --actions nowhere.json: ENOENT"],
])("readOptions rejects %j with an explanation", (args, reason) => {
  expect(() => readOptions(args)).toThrow(reason);
});
