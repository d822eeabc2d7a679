/** Tests merging the results of shards with `--merge`. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PROBES } from "@raftarium/simulator";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { parseSimulateOptions } from "./options.ts";
import { main } from "./program.ts";
import { addToSummary, emptySummary, toJsonReport } from "./report.ts";
import type { SeedResult } from "./run-seed.ts";

const VIOLATION = {
  invariant: "election safety",
  explanation: "two leaders",
  nodeIds: [1, 2],
} as const;

let directory: string;
let stdout: string;
let stderr: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "merge-"));
  stdout = "";
  stderr = "";
  vi.spyOn(process.stdout, "write").mockImplementation((text) => {
    stdout += String(text);
    return true;
  });
  vi.spyOn(process.stderr, "write").mockImplementation((text) => {
    stderr += String(text);
    return true;
  });
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

/** Returns the output of `simulate --json` for `args`, assuming that the seeds in `broken` fail. */
function resultOf(args: string, broken: readonly number[] = []): string {
  const options = parseSimulateOptions(args.split(" "));
  const summary = { ...emptySummary(), wallSeconds: 1, processorSeconds: 2 };
  const results = Array.from({ length: options.seedCount }, (_, offset): SeedResult => {
    const seed = options.firstSeed + offset;
    const violation = broken.includes(seed) ? VIOLATION : null;
    return {
      seed,
      nodeCount: 3,
      violation,
      violations: violation === null ? [] : [violation],
      simulatedUs: 4_000_000 + seed,
      traceHash: `trace ${seed}`,
      eventCount: seed * 100,
      messageCount: seed * 10,
      operationCount: 5,
      acknowledgedCount: 4,
      committedCount: 3,
      probes: [[PROBES[seed % 4]!, seed]],
      linearizability: seed === 2 ? "unknown" : "ok",
      faults: [[seed % 2 === 0 ? "crash" : "ring", seed]],
    };
  });
  for (const result of results) addToSummary(summary, result);
  const failures = results.filter(({ violation }) => violation !== null);
  return JSON.stringify(toJsonReport(options, summary, failures, { shrunk: null, story: null }));
}

/**
 * Runs `simulate --merge` on files with the given contents. It passes `--no-shrink`, so that failing
 * seeds are not rerun.
 */
function merge(texts: readonly string[], ...options: string[]): Promise<number> {
  const paths = texts.map((text, index) => {
    const path = join(directory, `${index}.json`);
    writeFileSync(path, `${text}\n`);
    return path;
  });
  return main(["--merge", ...paths, "--no-shrink", ...options]);
}

const PARTS = ["--seeds 10 --shard 1/3", "--seeds 10 --shard 2/3", "--seeds 10 --shard 3/3"];

test("--merge reports shards like a single run, regardless of their order", async () => {
  const broken = [3, 9];
  const parts = PARTS.map((args) => resultOf(args, broken));
  expect(await merge(parts.toReversed(), "--json")).toBe(1);
  const whole = JSON.parse(resultOf("--seeds 10", broken)) as object;
  expect(JSON.parse(stdout)).toEqual({
    ...whole,
    simulatedSeconds: expect.closeTo(40.000055) as number,
    wallSeconds: 3,
    processorSeconds: 6,
  });
  stdout = "";
  // The combined log of several hosts also contains progress lines.
  expect(await merge([`4 of 10 seeds, 0 failed\n${parts.join("\n")}`])).toBe(1);
  expect(stdout).toMatch(/^seed 3 violates election safety at 4\.000003 s: two leaders\n/);
  expect(stdout).toContain("\nseeds 1 to 10: 10 run, 2 failed: 3, 9\n");
  expect(stderr).toBe("");
});

test("--merge exits with 0 only if every shard is present and none reports a violation", async () => {
  const [first = "", second = "", third = ""] = PARTS.map((args) => resultOf(args));
  expect(await merge([first, second, third])).toBe(0);
  expect(stderr).toBe("");
  expect(await merge([second, ""])).toBe(66);
  expect(stderr).toContain("missing parts (of 3): 1, 3\n");
  expect(stderr).toContain("--seed 1 --seeds 10 --seconds 20 --shard 1/3 --json\n");
  expect(await merge([first, resultOf(PARTS[1]!, [5])])).toBe(1);
  // The second shard was interrupted before it finished its seeds.
  stderr = "";
  expect(await merge([first, second.replace('"seeds":3', '"seeds":2'), third])).toBe(66);
  expect(stderr).toMatch(/^parts that ended early, .* \(of 3\): 2\n.*--shard 2\/3 --json\n$/);
});

test("a --recording that cannot be written is refused before any seed runs", async () => {
  expect(await main(["--seed", "1", "--recording", directory])).toBe(64);
  expect(stderr).toContain("expected a writable file, got a directory");
  expect(stdout).toBe("");
});

test("--merge counts a duplicate shard once, and rejects duplicates whose results differ", async () => {
  const parts = PARTS.map((args) => resultOf(args));
  expect(await merge([...parts, parts[1]!])).toBe(0);
  expect(stdout).toContain("seeds 1 to 10: 10 run, 0 failed");
  const [second, copy] = [join(directory, "1.json"), join(directory, "3.json")];
  expect(stderr).toBe(`part 2 appears twice and is counted once: ${second} and ${copy}\n`);
  stderr = "";
  expect(await merge([...parts, resultOf(PARTS[1]!, [5])])).toBe(64);
  expect(stderr).toContain(`cannot merge ${second} and ${copy}: expected one result of part 2`);
});

test.each([
  [[PARTS[0], "--seeds 11 --shard 2/3"], "1.json: expected a part of the run"],
  [[PARTS[0], "--seeds 10 --shard 2/3 --seconds 5"], "1.json: expected a part of the run"],
])("--merge rejects the shards %j, which belong to different runs", async (runs, message) => {
  expect(await merge(runs.map((args) => resultOf(args!)))).toBe(64);
  expect(stderr).toContain(message);
  expect(stdout).toBe("");
});

test.each([
  ['{"seeds":3}', 'expected lines in the format of --json, found {"seeds":3}'],
  ["{", "expected lines in the format of --json, found {"],
  ["no result", "found no result"],
])("--merge rejects a file that contains %j with an error message", async (text, message) => {
  expect(await merge([text])).toBe(64);
  expect(stderr).toContain(message);
});

test.each([
  ['"run":{', '"run":null,"other":{'],
  ['"part":1', '"part":7'],
  ['"partCount":3', '"partCount":1000000000000'],
  ['"failures":[]', '"failures":[null]'],
  ['"faults":{', '"faults":{"crash all":"many",'],
])("--merge rejects a result in which %s is damaged to %s", async (from, to) => {
  expect(await merge([resultOf(PARTS[0]!).replace(from, to)])).toBe(64);
  expect(stderr).toContain("0.json: expected lines in the format of --json");
});

test("--merge names a file that it cannot read", async () => {
  expect(await main(["--merge", directory])).toBe(64);
  expect(stderr).toContain(`cannot merge ${directory}: expected a readable file`);
});

test("--merge refuses a file that is too large", async () => {
  const file = join(directory, "large.json");
  writeFileSync(file, "");
  truncateSync(file, 129 * 1024 * 1024);
  expect(await main(["--merge", file])).toBe(64);
  expect(stderr).toContain(`cannot merge ${file}: expected at most 128 MiB`);
});

test("--merge reports the seeds that exceeded a budget", async () => {
  const [first = "", ...rest] = PARTS.map((args) => resultOf(args));
  const overBudget = [{ seed: 2, nodeCount: 3, budget: "time", explanation: "it loops" }];
  const stuck = JSON.stringify({ ...(JSON.parse(first) as object), failed: 1, overBudget });
  expect(await merge([stuck, ...rest])).toBe(1);
  expect(stdout).toContain("seed 2 exceeds its budget of time: it loops\n");
  expect(stdout).toContain("10 run, 1 failed: 2\n  1 over budget: 2\n");
});
