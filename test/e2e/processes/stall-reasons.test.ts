/**
 * Tests the web UI's explanations of why a node makes no progress, on real processes. The simulator
 * tests cover the full set of explanations.
 */
import { diagnoseNode } from "@raftarium/observer";
import { formatDiagnosis } from "@raftarium/narration";
import { afterAll, beforeAll, expect, test } from "vitest";
import { eventually } from "./spawn.ts";
import { startStablePlayground, type StablePlayground } from "./stable-playground.ts";
import { DEFAULT_TIMING } from "@raftarium/faults";

let playground: StablePlayground;

beforeAll(async () => {
  playground = await startStablePlayground(["--nodes", "3", "--speed", "1"]);
});

afterAll(() => playground.close());

/** Waits until the web UI's explanation for a node contains `text`. */
async function waitForExplanation(nodeId: string, text: string): Promise<void> {
  await eventually(`node ${nodeId}: ${text}`, async () => {
    const view = await playground.view();
    const diagnosis = diagnoseNode(view, Number(nodeId));
    return diagnosis !== null && formatDiagnosis(diagnosis, view.timeUs).includes(text);
  });
}

async function members() {
  const leader = await playground.leader();
  const ids = (await playground.nodes()).map(({ id }) => id).filter((id) => id !== leader.id);
  const [first = "", second = ""] = ids;
  return { leader: leader.id, first, second };
}

test("the web UI explains a slow disk, an isolated leader and a lost quorum", async () => {
  const { leader, first, second } = await members();
  await playground.call("SetDisk", { nodeId: first, delayMs: 10_000 });
  await playground.put("fruit", "pear");
  await waitForExplanation(first, "waits for its disk");
  await playground.call("SetDisk", { nodeId: first });

  // The remaining explanations appear after election timeouts, whichever node leads by then.
  playground.allowElections();
  await playground.call("SetTiming", { timing: DEFAULT_TIMING });
  await playground.call("Partition", {
    groups: [{ nodeIds: [leader] }, { nodeIds: [first, second] }],
  });
  await waitForExplanation(leader, "reaches 1 of 3 nodes");
  await playground.call("Heal");

  await playground.call("CrashNode", { nodeId: first });
  await playground.call("CrashNode", { nodeId: second });
  // The web UI shows this explanation only after the leader has stepped down.
  await waitForExplanation(leader, "1 of 3 voters is running; a quorum is 2");
  expect(await playground.violations()).toEqual([]);
});
