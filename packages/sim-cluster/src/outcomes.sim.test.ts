/** Tests which statements the stage makes about each node in typical situations. */
import { CUT, NO_DISK_FAULT, type ClusterAction } from "@raftarium/faults";
import { describeOutcome, nodeOutcomesOf } from "@raftarium/narration";
import { formatList } from "@raftarium/observer";
import { expect, test } from "vitest";
import { GET_REQUEST, ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";

function start() {
  const sim = new ObservedCluster(1, 3).run(1);
  const { leaderId } = sim;
  const [a = 0, b = 0] = [1, 2, 3].filter((id) => id !== leaderId);
  const put = (value: string, key = "fruit", seconds = 0.2): void => {
    sim.cluster.ask(
      { ...PUT_REQUEST, key, value, requestId: key + value, nodeId: sim.leaderId },
      () => {},
    );
    sim.run(seconds);
  };
  const said = (nodeId: number, key?: string): string =>
    describeOutcome(nodeOutcomesOf(sim.view, key)[nodeId - 1]!);
  put("pear");
  return { sim, leaderId, a, b, put, said };
}

test("a crashed node shows its stale value and the write that it missed", () => {
  const { sim, leaderId, a, b, put, said } = start();
  sim.act({ kind: "crash", nodeId: b });
  expect(said(b)).toBe("fruit = pear");
  put("plum");
  expect(said(leaderId)).toBe("fruit = plum; plum committed, acknowledged by 2 nodes");
  expect(said(a)).toBe("fruit = plum; applied plum");
  expect(said(b)).toBe("fruit = pear (stale); missed plum; 1 entry behind");
});

test("a node that has a value does not say that it missed that value", () => {
  const { sim, leaderId, b, said } = start();
  sim.act({ kind: "crash", nodeId: b });
  sim.ask(PUT_REQUEST);
  expect(said(b)).toBe(
    `fruit = pear; missed entry ${sim.node(leaderId).lastIndex}; 1 entry behind`,
  );
});

test("a mark has a shorter form only if it would repeat the node's value", () => {
  const { sim, leaderId, a } = start();
  const shorten = (nodeId: number) => nodeOutcomesOf(sim.view)[nodeId - 1]!.mark?.belowValue?.[0];
  expect([leaderId, a].map(shorten)).toEqual(["committed, acknowledged by 3 nodes", "applied"]);
  sim.ask({ ...PUT_REQUEST, operation: "delete" });
  expect([leaderId, a].map(shorten)).toEqual([undefined, undefined]);
});

test.each(["7", "a", ""])("a mark quotes the value '%s', which would be misread", (value) => {
  const { leaderId, a, put, said } = start();
  put(value);
  expect(said(leaderId)).toContain(`; "${value}" committed`);
  expect(said(a)).toContain(`; applied "${value}"`);
});

const slowDisk = (nodeId: number, delayMs: number): ClusterAction => ({
  kind: "disk",
  nodeId,
  disk: { ...NO_DISK_FAULT, delayMs },
});

test.each([20, 500])("a node says what it holds back while a write takes %i ms", (delayMs) => {
  const { sim, leaderId, a, b, put, said } = start();
  /** Runs the cluster, and returns the distinct statements about a node's disk. */
  const listWaits = (nodeId: number): string[] => {
    const all = Array.from({ length: 400 }, () => {
      sim.run(0.005);
      return /waits for its disk[^;]*/.exec(said(nodeId))?.[0] ?? "";
    });
    return all.filter((wait, at) => wait !== (all[at - 1] ?? ""));
  };
  const holds = (what: string): string => `waits for its disk and holds back its ${what}`;
  sim.act(slowDisk(a, delayMs));
  put("plum", "fruit", 0);
  expect(listWaits(a)).toEqual([holds("acknowledgment"), ""]);
  sim.act({ kind: "transfer-leadership", nodeId: b });
  expect(listWaits(a).filter(Boolean)).toEqual([holds("vote"), holds("acknowledgment")]);
  sim.act({ kind: "crash", nodeId: b });
  sim.act({ kind: "campaign", nodeId: a });
  expect(listWaits(a)[0]).toBe(holds("campaign"));
  expect(said(leaderId)).not.toContain("disk");
});

test("a leader that waits for its disk keeps its tally, and a fast write is no wait", () => {
  const { sim, leaderId, a, put, said } = start();
  sim.act(slowDisk(leaderId, 100));
  put("plum", "fruit", 0);
  expect(said(leaderId)).toContain("waits for its disk; plum in log, acknowledged by 0 nodes");
  while (sim.node(a).lastIndex < sim.node(leaderId).lastIndex) sim.run(0.0001);
  expect(sim.node(a).durableIndex).toBeLessThan(sim.node(a).lastIndex);
  expect(said(a)).not.toContain("disk");
});

test("a new leader that waits for its disk says who has elected it", () => {
  const { sim, a, said } = start();
  sim.act(slowDisk(a, 100));
  sim.act({ kind: "transfer-leadership", nodeId: a });
  while (sim.node(a).role !== "leader") sim.run(0.005);
  expect(said(a)).toContain("waits for its disk; elected by");
});

test("a vote counts once the candidate has received it", () => {
  const { sim, leaderId, a, b, said } = start();
  const electedBy = (...voters: number[]): string =>
    `elected by ${formatList(voters.toSorted((x, y) => x - y))}`;
  sim.act(slowDisk(b, 500));
  sim.act({ kind: "transfer-leadership", nodeId: a });
  sim.run(0.3);
  expect(sim.node(b).votedFor).toBe(a);
  expect(said(a)).toBe(`fruit = pear; ${electedBy(leaderId, a)}`);
  sim.run(0.5);
  expect(said(a)).toBe(`fruit = pear; ${electedBy(1, 2, 3)}`);
});

test("a follower tells an entry that is only in its log from an applied value", () => {
  const { sim, leaderId, a, b, put, said } = start();
  sim.act({ kind: "links", links: [a, b].map((source) => ({ ...CUT, source, target: leaderId })) });
  put("red", "color", 0.05);
  expect(said(a)).toContain("color: not set; red in log, not applied yet");
  put("plum", "fruit", 0.05);
  expect(said(a)).toContain("fruit = pear; plum in log, not applied yet");
});

test("an isolated leader shows what its write needs, and the other side shows its election", () => {
  const { sim, leaderId, a, b, put, said } = start();
  sim.act({ kind: "partition", groups: [[leaderId], [a, b]] });
  put("fig");
  expect(said(leaderId)).toContain("fruit = pear; fig in log, acknowledged by 1 node, needs 2");
  expect(said(a)).toContain(`no heartbeat from ${leaderId}`);
  const winnerId = sim.run(2).leaderId;
  expect(said(winnerId)).toBe(`fruit = pear; elected by ${a} and ${b}`);
  expect(said(a + b - winnerId)).toBe(`fruit = pear; voted for ${winnerId}`);
  expect(said(leaderId)).toContain("1 PreVote, needs 2; 1 entry behind");
});

test("a voter says why it refused a candidate", () => {
  const { sim, leaderId, a, b, said } = start();
  sim.act({ kind: "links", links: [{ ...CUT, source: leaderId, target: b }] });
  sim.run(0.7);
  expect(said(a)).toBe(`fruit = pear; refused ${b}: still had a leader`);
});

test("the page's key precedes the latest write, and a value beyond the reported rows is omitted", () => {
  const { a, put, said } = start();
  put("red", "color");
  expect(said(a)).toBe("color = red; applied red");
  expect(said(a, "fruit")).toBe("fruit = pear; applied pear");
  for (let at = 0; at < 100; at += 1) put("x", `a${at}`, at === 99 ? 0.2 : 0);
  expect(said(a, "fruit")).toBe("applied pear");
});

test("in a stream of writes, the stage follows the latest one that is committed", () => {
  const { sim, leaderId, said } = start();
  sim.act({ kind: "load", requestsPerSecond: 200 });
  sim.run(0.5);
  expect(said(leaderId)).toContain("committed, acknowledged by 2 nodes");
});

test("a get has its mark while an older put of its key is uncommitted", () => {
  const { sim, leaderId, a, b, put } = start();
  sim.act({ kind: "partition", groups: [[leaderId], [a, b]] });
  put("plum", "fruit", 0.01);
  sim.ask({ ...GET_REQUEST, nodeId: leaderId, serializable: true });
  const read = { request: sim.view.requests.get("get")!, value: "pear" };
  const markOf = () => nodeOutcomesOf(sim.view, "fruit", read)[leaderId - 1]!.mark?.wordings[0];
  expect(markOf()).toBe("read pear, asked nobody");
  sim.run(0.01);
  put("fig", "fruit", 0.01);
  expect(markOf()).toMatch(/^fig in log/);
});
