/** Checks that the mutants can be selected and planted. `pnpm test:slow` checks their detection. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadMutant } from "./load.ts";
import { MUTANTS } from "./mutants.ts";
import { readOptions } from "./options.ts";
import { overlayOf } from "./patches.ts";
import { violationOf } from "./seeds.ts";

test.each([
  ["known", [], MUTANTS.length],
  ["blind", ["--blind"], 29],
  ["blind node", ["--bugs", join(import.meta.dirname, "blind-node.json")], 30],
  ["permission", ["--bugs", join(import.meta.dirname, "permissions.json")], 10],
  ["timer", ["--bugs", join(import.meta.dirname, "timers.json")], 3],
])("the patches of the %s mutants still match the source", (_, args, count) => {
  const { chosen } = readOptions(args);
  expect(chosen).toHaveLength(count);
  for (const mutant of chosen) expect(() => overlayOf(mutant)).not.toThrow();
});

test("a patch with an undefined name does not count as a detected bug", async () => {
  const mutant = MUTANTS.find(({ bug }) => bug.startsWith("a WAL frame marks itself"))!;
  const patches = mutant.patches.map((patch) => ({
    ...patch,
    to: patch.to.replace("offset", "misspelled"),
  }));
  const simulator = await loadMutant({ ...mutant, patches });
  expect(() => violationOf(1, mutant, simulator)).toThrow("misspelled is not defined");
});

test("loading a mutant fails with a clear error if its patch no longer applies", async () => {
  const [first] = MUTANTS;
  const patches = [{ file: "replication.ts", from: "no such line", to: "" }];
  await expect(loadMutant({ ...first!, patches })).rejects.toThrow(
    /expected replication.ts of raft to have this once, found it 0 times: no such line/,
  );
});

test("--first, --count and --only select a subset of the mutants", () => {
  expect(readOptions([]).chosen).toEqual(MUTANTS);
  expect(readOptions(["--first", "2", "--count", "3"]).chosen).toEqual(MUTANTS.slice(1, 4));
  expect(readOptions(["--only", "counting replicas"]).chosen).toEqual(MUTANTS.slice(0, 1));
});

test.each([
  [["--only", "moon"], 'expected part of a description that --list prints, got "moon"'],
  [["--first", "1000"], `cannot begin with bug 1000: expected 1 to ${MUTANTS.length}`],
  [["--count", "0"], 'cannot read --count: expected a whole number from 1, got "0"'],
])("the mutants command rejects %o with an error message", (args, message) => {
  expect(() => readOptions(args)).toThrow(message);
});
