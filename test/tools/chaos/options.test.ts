import { expect, test } from "vitest";
import { readOptions } from "./options.ts";

test("options are read, and a run is named by its seed", () => {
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
  [["--only", "kill,rain"], "cannot read --only: expected some of partition"],
  [["--fast"], "--fast"],
  [["--actions", "nowhere.json"], "cannot read --actions: expected a file, got ENOENT"],
])("%j is refused with a reason", (args, reason) => {
  expect(() => readOptions(args)).toThrow(reason);
});
