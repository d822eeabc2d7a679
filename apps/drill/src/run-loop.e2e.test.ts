/** Tests when the run loop restarts the program, with a scripted drill. */
import { once } from "node:events";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { OutputLog } from "./process/output-log.ts";
import { createProgressDisplay } from "./report/progress.ts";
import { runScenarios, type DrillResults } from "./run-loop.ts";
import type { UsageProfile, ScenarioResult } from "./scenarios/index.ts";

const PROBE_NOTE = "The drill created config.";

/** Runs the scenarios "breaks" and "harmless" twice each. The program starts `startCount` times. */
async function runLoop(
  startCount: number,
  instanceCount = 1,
  extra: Partial<ScenarioResult> = {},
  output = new OutputLog(() => 0),
  signal = new AbortController().signal,
  { requiresEach = false, unexercisedRuns = [] as readonly number[] } = {},
) {
  const calls: string[] = [];
  const results: DrillResults = { profile: null, rows: [], problems: [], notes: [] };
  const scenarios = ["breaks", "harmless"].map((name) => ({ name, title: name, description: "" }));
  const profile = { agents: [], watches: [], leases: [], locks: [] } as unknown as UsageProfile;
  const savedCounts: number[] = [];
  await runScenarios(
    {
      drill: {
        waitUntilSteady: async () =>
          calls.filter((call) => call === "start").length <= startCount
            ? { state: "steady", profile, connectedCount: 1 }
            : { state: "exited", exit: "exit code 1", note: PROBE_NOTE },
        async run({ name }) {
          calls.push(name);
          const [status, reason] = unexercisedRuns.includes(results.rows.length)
            ? ["not-exercised", "no lock"]
            : ["ok", ""];
          const result = { title: name, status, reason, outageMs: null, findings: [] };
          return {
            ...result,
            ...extra,
            ...(extra.visitFurtherNodes && {
              async visitFurtherNodes() {
                calls.push(`visit-${name}`);
                return { ...result, ...(await extra.visitFurtherNodes!()) };
              },
            }),
            needsRestart: name === "breaks",
          } as unknown as ScenarioResult;
        },
        close() {},
      },
      program: {
        exit: () => null,
        restart: async () => void calls.push("start"),
        stop: async () => {},
        markSteady() {},
      },
      output,
      progress: createProgressDisplay({ write() {} }, scenarios, 2),
      scenarios,
      requiresEach,
      instanceCount,
      repeat: 2,
      allowedKinds: [],
      connectTimeoutMs: 1,
      begunUs: 0,
      linkTo: async () => "",
      nowUs: () => 0,
      signal,
      onSpawned: () => calls.push("load"),
      onScenarioEnded: () => savedCounts.push(results.rows.length),
    },
    results,
  );
  return { calls: calls.join(" "), savedCounts, ...results };
}

test("the program is restarted only after a scenario that broke it", async () => {
  const { calls, problems } = await runLoop(Infinity);
  expect(calls).toBe("start load breaks start breaks start harmless harmless");
  expect(problems).toEqual([]);
});

test("the results are published after each scenario", async () => {
  expect((await runLoop(Infinity)).savedCounts).toEqual([1, 2, 3, 4]);
});

test("an instance that does not connect is one problem", async () => {
  expect((await runLoop(Infinity, 2)).problems).toMatchObject([
    { message: expect.stringContaining("1 of 2 instances connected") },
  ]);
});

test.each([
  [true, [0, 1], ["--only names breaks, which was not exercised (no lock)."]],
  [true, [1, 2], []],
  [false, [0, 1], []],
])(
  "with --only (%s), the unexercised runs %j cause the problems %j",
  async (requiresEach, unexercisedRuns, messages) => {
    const options = { requiresEach, unexercisedRuns };
    const { problems } = await runLoop(Infinity, 1, {}, undefined, undefined, options);
    expect(problems).toMatchObject(
      messages.map((message) => ({ message: expect.stringContaining(message) })),
    );
  },
);

test("the remaining scenarios are inconclusive if a restart fails", async () => {
  const { calls, rows, problems } = await runLoop(1);
  expect(calls).toBe("start load breaks start");
  expect(rows.map(({ status }) => status)).toEqual([
    "ok",
    "inconclusive",
    "inconclusive",
    "inconclusive",
  ]);
  expect(problems).toMatchObject([{ message: expect.stringContaining("After a restart") }]);
});

test("the note of a failed restart is reported", async () => {
  expect((await runLoop(1)).notes).toEqual([PROBE_NOTE]);
});

test("a note that several scenarios return is reported once", async () => {
  expect((await runLoop(Infinity, 1, { note: "A note." })).notes).toEqual(["A note."]);
});

test.each([
  [30, "Cannot find module", false],
  [50, "at frame", true],
])("a failed startup with a stack of %i lines begins with '%s'", async (count, first, isCut) => {
  const output = new OutputLog(() => 0);
  const pipe = Readable.from([Buffer.from(`Cannot find module\n${"at frame\n".repeat(count)}`)]);
  output.read(pipe, "stderr");
  await once(pipe, "close");
  const [problem] = (await runLoop(0, 1, {}, output)).problems;
  expect(problem!.output[0]).toBe(first);
  expect(problem!.message.includes("--verbose")).toBe(isCut);
});

const visitFurtherNodes = async () => ({ status: "warn", needsRestart: true }) as ScenarioResult;

test("further nodes are visited after the last scenario, and each visit amends its row", async () => {
  const { calls, rows } = await runLoop(Infinity, 1, { visitFurtherNodes });
  expect(calls).toBe(
    "start load breaks start breaks start harmless harmless " +
      "visit-breaks start visit-breaks start visit-harmless start visit-harmless",
  );
  expect(rows.map(({ status }) => status)).toEqual(["warn", "warn", "warn", "warn"]);
});

test("a failed restart after a visit is a problem", async () => {
  const { rows, problems } = await runLoop(3, 1, { visitFurtherNodes });
  expect(rows.map(({ status }) => status)).toEqual(["warn", "ok", "ok", "ok"]);
  expect(problems).toMatchObject([{ message: expect.stringContaining("After a restart") }]);
});

test("an error during a visit is a problem, unless the drill was interrupted", async () => {
  const extra = { visitFurtherNodes: () => Promise.reject(new Error("spawn failed")) };
  const { problems } = await runLoop(Infinity, 1, extra);
  expect(problems).toMatchObject([{ message: expect.stringContaining("spawn failed") }]);
  await expect(runLoop(Infinity, 1, extra, undefined, AbortSignal.abort())).rejects.toThrow(
    "spawn",
  );
});
