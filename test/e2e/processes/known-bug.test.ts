/**
 * Tests `pnpm start --bug`, which injects a known bug into one real node so that the invariant
 * checker reports it.
 */
import { expect, test } from "vitest";
import { DEMO_BUG_NAMES, findDemoBug } from "../../../tools/mutants/shown.ts";
import { startPlayground } from "./playground.ts";
import { stopChildProcess, eventually, startChildProcess } from "./spawn.ts";
import { join } from "node:path";

test("with --bug votes-blindly the playground reports a leader completeness violation", async () => {
  const playground = await startPlayground([
    "--nodes",
    "3",
    "--speed",
    "1",
    "--bug",
    "votes-blindly",
  ]);
  try {
    expect(playground.running.output()).toContain("Node 1 has a bug: votes are given without");
    const violations = await eventually(
      "an invariant violation",
      async () => {
        await electStaleNode();
        const found = await playground.violations();
        return found.length === 0 ? undefined : found;
      },
      200_000,
    );
    expect(violations.join("\n")).toContain("leader completeness");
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
      leader = await playground.leader(["1"]);
    }
    const staleNodeId = leader.id === "2" ? "3" : "2";
    const groups = [{ nodeIds: ["1", leader.id] }, { nodeIds: [staleNodeId] }];
    await playground.call("Partition", { groups });
    await playground.put("fruit", `${performance.now()}`);
    await playground.call("CrashNode", { nodeId: leader.id });
    await playground.call("Heal");
    await eventually("another leader", async () => {
      await playground.call("Campaign", { nodeId: staleNodeId });
      const nodes = await playground.nodes();
      return nodes.find(({ id, role }) => id !== leader.id && role === "ROLE_LEADER");
    });
    await playground.call("RestartNode", { nodeId: leader.id });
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
