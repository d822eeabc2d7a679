/**
 * Tests `pnpm start --bug`, which injects a known bug into one real node so that the invariant
 * checker reports it.
 */
import { expect, test } from "vitest";
import { DEMO_BUG_NAMES, findDemoBug } from "../../../tools/mutants/shown.ts";
import { stopChildProcess, startChildProcess } from "./spawn.ts";
import { join } from "node:path";
import { startStablePlayground } from "./stable-playground.ts";

test("with --bug votes-blindly the playground reports a leader completeness violation", async () => {
  const playground = await startStablePlayground([
    "--nodes",
    "3",
    "--speed",
    "1",
    "--bug",
    "votes-blindly",
  ]);
  try {
    expect(playground.running.output()).toContain("Node 1 has a bug: votes are given without");
    await electStaleNode();
    await expect
      .poll(async () => (await playground.violations()).join("\n"))
      .toContain("leader completeness");
  } finally {
    await playground.close();
  }

  /**
   * Makes a node that missed a committed write campaign, so that it can win with the vote of the
   * buggy node 1.
   */
  async function electStaleNode(): Promise<void> {
    let leader = await playground.leader();
    if (leader.id === "1") {
      await playground.call("TransferLeadership", { nodeId: "2" });
      leader = await playground.successor();
    }
    const staleNodeId = leader.id === "2" ? "3" : "2";
    const groups = [{ nodeIds: ["1", leader.id] }, { nodeIds: [staleNodeId] }];
    await playground.call("Partition", { groups });
    await playground.put("fruit", `${performance.now()}`);
    await playground.call("CrashNode", { nodeId: leader.id });
    // A restart ends node 1's leader lease, so that it can vote without timing out itself.
    await playground.call("CrashNode", { nodeId: "1" });
    await playground.call("RestartNode", { nodeId: "1" });
    await playground.call("Heal");
    expect((await playground.electLeader(["1"])).id).toBe(staleNodeId);
  }
});

test("every bug that --bug offers has a patch", () => {
  expect(DEMO_BUG_NAMES.filter((name) => findDemoBug(name) === null)).toEqual([]);
  expect(findDemoBug("toString")).toBeNull();
});

test("--bug with an unknown name lists the available bugs", async () => {
  const main = join(import.meta.dirname, "../../../apps/playground/src/main.ts");
  const running = startChildProcess(process.execPath, [main, "--port", "0", "--bug", "nonsense"]);
  await running.ended;
  await stopChildProcess(running);
  expect(running.output()).toMatch(/expected --bug votes-blindly \| .*, got nonsense/u);
});
