/** Tests which failed rounds of the embedded benchmark are repeated. */
import { expect, test, vi } from "vitest";
import { runRepeatedRound } from "./measure.ts";

/** Runs a round on one node, at which two proposals fail in each of the first `failures` attempts. */
function run(name: string, stallMs: number, failures: number) {
  const results = Array.from({ length: failures }, () => ["leadership lost", "leadership lost"]);
  const ask = async ({ inFlight }: { readonly inFlight: number }) => {
    const errors = (inFlight > 0 && results.pop()) || [];
    return { isLeader: true, count: 10, seconds: 2, errors, stallMs };
  };
  const worker = { pid: process.pid, ask, exited: Promise.resolve([]), end: vi.fn() };
  const cluster = {
    workers: [worker],
    leader: async () => worker,
    async [Symbol.asyncDispose]() {},
  };
  const log = vi.fn<(line: string) => void>();
  return { log, round: runRepeatedRound({ name, cluster, role: "leader" }, 2, 1, log) };
}

test.for([
  ["hashicorpTuned", 0, /^hashicorp\/raft, tuned, .*2 with "leadership lost".*repeated/u],
  ["raftarium", 450, /^Raftarium, .*2 with "leadership lost".* 450 ms.*repeated/u],
] as const)(
  "a failed round of %s with a stall of %i ms is repeated",
  async ([name, stallMs, line]) => {
    const { round, log } = run(name, stallMs, 1);
    expect(await round).toMatchObject({ perSecond: 5 });
    expect(log).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(line));
  },
);

test("a failure of our node without a stall ends the benchmark", async () => {
  await expect(run("raftarium", 30, 1).round).rejects.toThrow(/^Raftarium, .*does not explain/u);
});

test("a round that keeps failing ends the benchmark", async () => {
  await expect(run("hashicorp", 0, 5).round).rejects.toThrow("failed 5 times");
});
