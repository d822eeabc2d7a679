/** Tests the command-line parsing of `pnpm simulate`. */
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeCountOf, parseSimulateOptions } from "./options.ts";

test("the default is 100 seeds of 20 seconds, and --seed alone selects a single seed", () => {
  expect(parseSimulateOptions([])).toMatchObject({ firstSeed: 1, seedCount: 100, seconds: 20 });
  expect(parseSimulateOptions(["--seed", "42"])).toMatchObject({ firstSeed: 42, seedCount: 1 });
  expect(parseSimulateOptions(["--seed", "42", "--seeds", "7"])).toMatchObject({ seedCount: 7 });
});

test("a run is recorded only if --recording names a file", () => {
  expect(parseSimulateOptions([]).recording).toBeNull();
  expect(parseSimulateOptions(["--seed", "1", "--recording", "run.jsonl.gz"]).recording).toBe(
    "run.jsonl.gz",
  );
});

test("--seed accepts a negative number with or without an equals sign", () => {
  expect(parseSimulateOptions(["--seed", "-5"]).firstSeed).toBe(-5);
  expect(parseSimulateOptions(["--seed=-5"]).firstSeed).toBe(-5);
  expect(nodeCountOf(null, -5)).toBe(nodeCountOf(null, 5));
});

test.each([
  ["--seeds 10", 3],
  ["--seeds 7", 7],
  ["--seed -5 --seeds 1003", 100],
  [`--seed ${Number.MAX_SAFE_INTEGER - 999} --seeds 1000`, 7],
])(
  "sharding %s into %i parts covers every seed once, in parts of nearly equal size",
  (run, parts) => {
    const all = parseSimulateOptions(run.split(" "));
    const shards = Array.from({ length: parts }, (_, index) =>
      parseSimulateOptions([...run.split(" "), "--shard", `${index + 1}/${parts}`]),
    );
    const seedsOf = ({ firstSeed, seedCount }: typeof all): number[] =>
      Array.from({ length: seedCount }, (_, offset) => firstSeed + offset);
    expect(shards.flatMap(seedsOf)).toEqual(seedsOf(all));
    const sizes = shards.map(({ seedCount }) => seedCount);
    expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
  },
);

test.each([
  [["--seed", "abc"], "cannot read --seed: expected a whole number"],
  [["--seeds", "0"], "cannot read --seeds: expected a whole number from 1"],
  [
    ["--seconds", "-1"],
    "cannot read --seconds: expected a number above 0 and at most 86400, got -1",
  ],
  [["--seconds", "x"], "cannot read --seconds"],
  [["--nodes", "10"], "cannot read --nodes: expected a whole number from 1 to 9, got 10"],
  [["--minutes", "0"], "cannot read --minutes: expected a number above 0, got 0"],
  [["--minutes", "1", "--shard", "1/2"], "expected --seeds with --shard"],
  [["--watchdog", "x"], "cannot read --watchdog"],
  [["--jobs", "0"], "cannot read --jobs"],
  [["--seed", `${Number.MAX_SAFE_INTEGER}`, "--seeds", "2"], "expected safe integers"],
  [["--sedes", "3"], "--sedes"],
  [["--shard", "0/3"], "cannot read --shard: expected a part like 3/100, from 1/100 up, got 0/3"],
  [["--shard", "4/3"], "cannot read --shard"],
  [["--shard", "3"], "cannot read --shard"],
  [
    ["--seeds", "2", "--shard", "1/3"],
    "cannot make 3 parts: expected at least as many --seeds, got 2",
  ],
  [["part.json"], "part.json"],
  [["--merge", "--recording", "package.json", "part.json"], "got the input package.json"],
  [["--state-machine", import.meta.filename, "--recording", import.meta.filename], "got the input"],
  [["--merge"], "expected files after --merge, got none"],
  [["--merge", "part.json", "--seeds", "3"], "cannot use --seeds with --merge"],
])("readOptions rejects %j with an error message", (args, message) => {
  const silenced = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => silenced.mockRestore());
  expect(() => parseSimulateOptions(args)).toThrow(message);
});
