/** Runs the programs of the client guide, as written, with the installed package. */
import { expect, onTestFinished } from "vitest";
import { codeBlocks } from "../docs/markdown.ts";
import { stopChildProcess, type RunningProcess } from "../processes/spawn.ts";
import type { ExternalProject } from "./external-project.ts";

/** The elected job prints a line at most every 500 ms. */
const JOB_LINES_PER_SECOND = 2;

/**
 * @param client runs `raftarium client` on the cluster at `address`
 * @param leadSeconds the time for which the elected job must keep its leadership
 */
export async function expectClientGuideToWork(
  project: ExternalProject,
  address: string,
  client: (...args: readonly string[]) => string,
  leadSeconds = 0,
): Promise<void> {
  for (const { location, annotations, text } of codeBlocks) {
    if (location.startsWith("docs/guides/use-the-client.md"))
      project.write(`guide/${annotations.get("guide")}`, text);
  }
  const start = (name: string): RunningProcess => {
    const running = project.start("env", `ETCD_ENDPOINTS=${address}`, "node", `guide/${name}`);
    onTestFinished(() => stopChildProcess(running));
    return running;
  };

  const swaps = [start("swap.mjs"), start("swap.mjs")];
  for (const swap of swaps) expect(await swap.ended, swap.output()).toBe(0);
  expect(swaps.map((swap) => swap.output()).toSorted()).toEqual(["visits = 1\n", "visits = 2\n"]);

  const counters = [start("counter.mjs"), start("counter.mjs")];
  for (const counter of counters) await expect.poll(() => counter.output()).toContain("count = ");
  for (const counter of counters) await stopChildProcess(counter);
  const counts = counters.flatMap((counter) => counter.output().match(/count = \d+/g)!);
  expect(counts).toEqual([...new Set(counts)]);

  const long = "x".repeat(100);
  client("put", "config/hosts", long);
  const watcher = start("config.mjs");
  await expect.poll(() => watcher.output()).toContain(`'config/hosts' => '${long}'`);
  client("del", "config/hosts");
  await expect.poll(() => watcher.output()).toContain("Map(0)");

  const leader = start("job.mjs");
  await expect.poll(() => leader.output()).toContain("working");
  const standby = start("job.mjs");
  await expect.poll(() => client("get", "job/", "--prefix").match(/job\//g)).toHaveLength(2);
  const leaderLines = (): string[] => leader.output().trim().split("\n");
  await expect.poll(() => leaderLines().length).toBeGreaterThan(leadSeconds * JOB_LINES_PER_SECOND);
  expect(new Set(leaderLines()).size, "the number of fencing tokens").toBe(1);
  expect(standby.output()).toBe("");
  leader.child.kill("SIGTERM");
  expect(await leader.ended).toBe(0);
  await expect.poll(() => standby.output()).toContain("working");
}
