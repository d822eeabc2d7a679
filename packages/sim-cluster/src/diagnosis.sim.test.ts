/**
 * Tests the diagnosis of stalled nodes and requests. Each situation is created with actions that
 * users can perform, and has one correct diagnosis.
 */
import { CUT, DEFAULT_TIMING, NO_DISK_FAULT, type ClusterAction } from "@raftarium/faults";
import { severityOf, diagnoseNode, diagnoseRequest, type MessageKind } from "@raftarium/observer";
import { headlineOf, formatDiagnosis } from "@raftarium/narration";
import { describe, expect, test } from "vitest";
import { GET_REQUEST, PUT_REQUEST, ObservedCluster } from "./testing/observed-cluster.ts";

const SLOW = { ...NO_DISK_FAULT, delayMs: 60_000 };

/** A test cluster with helpers that return diagnoses as text. */
class DiagnosedCluster extends ObservedCluster {
  constructor(nodeCount = 5, seed = 1) {
    super(seed, nodeCount);
    this.run(2);
  }

  /** The leader's ID, followed by the other IDs in ascending order. */
  get ids(): readonly number[] {
    const leaderId = this.leaderId;
    return [leaderId, ...this.cluster.nodeIds.filter((nodeId) => nodeId !== leaderId)];
  }

  /** Starts the actions without waiting for them to complete. */
  begin(...actions: readonly ClusterAction[]): this {
    for (const action of actions) this.cluster.act(action);
    return this;
  }

  put(nodeId: number | null, requestId = "put"): this {
    return this.begin({ kind: "request", request: { ...PUT_REQUEST, nodeId, requestId } });
  }

  partition(...groups: readonly (readonly number[])[]): this {
    return this.begin({ kind: "partition", groups });
  }

  cut(source: number, target: number, ...messageKinds: readonly MessageKind[]): this {
    return this.begin({ kind: "link", link: { ...CUT, source, target, messageKinds } });
  }

  /** Runs until the condition holds, for at most 20 s. */
  until(holds: () => boolean): this {
    for (let ms = 0; !holds() && ms < 20_000; ms += 1) this.run(0.001);
    expect(holds()).toBe(true);
    return this;
  }

  get headline(): string {
    return headlineOf(this.view)
      .map(({ text }) => text)
      .join("");
  }

  diagnoseNode(nodeId: number): string | null {
    const diagnosis = diagnoseNode(this.view, nodeId);
    return diagnosis === null ? null : formatDiagnosis(diagnosis, this.view.timeUs);
  }

  diagnoseRequest(requestId = "put"): string | null {
    const request = this.view.requests.get(requestId);
    const diagnosis = request === undefined ? null : diagnoseRequest(this.view, request);
    return diagnosis === null ? null : formatDiagnosis(diagnosis, this.view.timeUs);
  }
}

describe("missing quorum", () => {
  test("an isolated leader is diagnosed as lacking a write quorum", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, ...others] = sim.ids;
    sim.partition([a], others).put(a).run(0.1);
    expect(sim.diagnoseNode(a)).toBe(`Node ${a} reaches 1 of 5 nodes; a write needs 3`);
    expect(sim.diagnoseRequest()).toBe(`Node ${a} reaches 1 of 5 nodes; a write needs 3`);
  });

  test("a read at a leader in a minority is diagnosed as lacking a quorum", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0, ...others] = sim.ids;
    sim.partition([a, b], others);
    sim.begin({ kind: "request", request: { ...GET_REQUEST, nodeId: a } }).run(0.1);
    expect(sim.diagnoseRequest("get")).toBe(`Node ${a} reaches 2 of 5 nodes; a read needs 3`);
  });

  test("a follower in a minority is diagnosed as lacking an election quorum", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0, c = 0, ...others] = sim.ids;
    sim.partition([b, c], [a, ...others]).run(2);
    expect(sim.diagnoseNode(b)).toBe(`Node ${b} reaches 2 of 5 nodes; an election needs 3`);
    expect(sim.diagnoseNode(a)).toBeNull();
  });

  test("an even partition is diagnosed as leaving no side with a quorum", () => {
    const sim = new DiagnosedCluster(6);
    const [a = 0, b = 0, c = 0, ...others] = sim.ids;
    sim.partition([a, b, c], others).run(3).put(b).run(0.1);
    for (const nodeId of sim.cluster.nodeIds) {
      expect(sim.diagnoseNode(nodeId)).toBe("No side has the 4 of 6 that are needed");
    }
    expect(sim.diagnoseRequest()).toBe("No side has the 4 of 6 that are needed");
    expect(sim.headline).toBe("No leader: no side has the 4 of 6 that are needed.");
  });

  test("a crashed majority is diagnosed as too few running nodes", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0, c = 0, d = 0] = sim.ids;
    sim.begin(...[a, b, c].map((nodeId) => ({ kind: "crash", nodeId }) as const)).run(2);
    expect(sim.diagnoseNode(d)).toBe("2 of 5 voters are running; a quorum is 3");
    expect(sim.diagnoseNode(a)).toBe(`Node ${a} does not run`);
  });

  test("a joint configuration is diagnosed as lacking a majority of the incoming voters", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0, c = 0, d = 0, e = 0] = sim.ids;
    const voters = [a, b, c].toSorted((x, y) => x - y);
    for (const other of [b, c]) sim.cut(a, other, "append").cut(other, a, "append");
    sim.begin({ kind: "set-voters", nodeIds: voters }).run(0.1);
    const half = `${voters[0]}, ${voters[1]} and ${voters[2]}`;
    expect(sim.diagnoseNode(a)).toBe(
      `Node ${a} reaches 1 of nodes ${half}; a write needs 2 of them, too`,
    );
    expect([d, e].map((nodeId) => sim.diagnoseNode(nodeId))).toEqual([null, null]);
  });
});

describe("elections", () => {
  test("a request to a follower of a crashed leader is diagnosed as waiting for the election timer", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim.begin({ kind: "crash", nodeId: a }).put(b).run(0.02);
    expect(sim.diagnoseRequest()).toBe(
      `Node ${b} hears nothing from node ${a}: when its timer runs out, it asks for votes`,
    );
  });

  test("a node cut off from the leader is diagnosed as having its pre-votes rejected", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim
      .cut(a, b)
      .cut(b, a)
      .until(() => (sim.node(b).election?.rejected.length ?? 0) === 3);
    const [c = 0, d = 0, e = 0] = sim.ids.slice(2);
    expect(sim.diagnoseNode(b)).toBe(
      `Node ${b} asked for PreVotes; nodes ${c}, ${d} and ${e} refused, because they still had a leader`,
    );
  });

  test("a candidate with a short log is diagnosed as having its vote request rejected", () => {
    const sim = new DiagnosedCluster(3);
    const [a = 0, b = 0, c = 0] = sim.ids;
    sim.partition([a, b], [c]).ask(PUT_REQUEST);
    sim.begin({ kind: "crash", nodeId: a }, { kind: "heal" }).run(0.31);
    sim.begin({ kind: "campaign", nodeId: c }).until(() => sim.node(c).election?.rejected[0] === b);
    expect(sim.diagnoseNode(c)).toBe(
      `Node ${c} asked for votes; node ${b} refused, because it had a newer log`,
    );
  });

  test("two candidates without a majority are diagnosed as a split vote", () => {
    const sim = new DiagnosedCluster(4);
    const [a = 0, b = 0, c = 0] = sim.ids;
    const timing = { ...DEFAULT_TIMING, electionTimeoutMaxMs: 6000 };
    sim.begin({ kind: "timing", timing }).run(0.2).begin({ kind: "crash", nodeId: a }).run(0.31);
    sim.begin({ kind: "campaign", nodeId: b }, { kind: "campaign", nodeId: c });
    const isSplit = () =>
      sim.cluster.nodeIds.every((nodeId) => nodeId === a || sim.node(nodeId).votedFor !== null);
    sim.until(
      () => sim.node(b).role === "candidate" && sim.node(c).role === "candidate" && isSplit(),
    );
    const { term } = sim.node(b);
    expect(sim.diagnoseNode(b)).toBe(
      `Nodes ${b} and ${c} split the vote in term ${term}; the next timeout starts a new term`,
    );
    expect(sim.headline).toContain(`No leader: nodes ${b} and ${c} split the vote`);
  });

  test("a follower of a crashed leader is diagnosed as waiting for the election timer", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim.begin({ kind: "crash", nodeId: a }).run(0.1);
    expect(sim.diagnoseNode(b)).toBe(
      `Node ${b} hears nothing from node ${a}: when its timer runs out, it asks for votes`,
    );
  });

  test("a deposed leader that just reconnected is diagnosed as unaware of its successor", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, ...others] = sim.ids;
    sim.partition([a], others).until(() => sim.leaderId !== a);
    sim.begin({ kind: "heal" }).run(0.001);
    const { leaderId } = sim;
    const { term } = sim.node(leaderId);
    expect(sim.diagnoseNode(a)).toBe(
      `Node ${a} has not heard yet that node ${leaderId} leads term ${term}`,
    );
  });

  test("a transfer to an unreachable node is diagnosed as blocking writes", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim.cut(a, b, "append").ask(PUT_REQUEST);
    sim.begin({ kind: "transfer-leadership", nodeId: b }).run(0.1);
    expect(sim.diagnoseNode(a)).toBe(
      `Node ${a} hands leadership to node ${b}; until then nothing is written`,
    );
  });
});

describe("disks", () => {
  test("a follower with a slow disk is diagnosed as waiting for it, while writes proceed", () => {
    const sim = new DiagnosedCluster();
    const [, b = 0] = sim.ids;
    sim.begin({ kind: "disk", nodeId: b, disk: SLOW }).put(null).run(2.1);
    expect(sim.diagnoseNode(b)).toMatch(
      new RegExp(
        `^Node ${b} waits for its disk, 2\\.[01] s, and holds back its acknowledgment$`,
        "u",
      ),
    );
    expect(sim.diagnoseRequest()).toBeNull();
  });

  test("a write is diagnosed as waiting for disks when a majority of them is slow", () => {
    const sim = new DiagnosedCluster(3);
    const [, b = 0, c = 0] = sim.ids;
    const index = sim.node(b).lastIndex + 1;
    for (const nodeId of [b, c]) sim.begin({ kind: "disk", nodeId, disk: SLOW });
    sim.put(null).run(1);
    expect(sim.diagnoseRequest()).toBe(
      `Index ${index} is on 1 of 3 disks, and 2 are needed; nodes ${b} and ${c} wait for theirs`,
    );
  });

  test("a node that is persisting its vote is diagnosed as waiting for its disk", () => {
    const sim = new DiagnosedCluster(3);
    const [a = 0, b = 0, c = 0] = sim.ids;
    for (const nodeId of [b, c]) sim.begin({ kind: "disk", nodeId, disk: SLOW });
    sim.begin({ kind: "crash", nodeId: a }).run(3);
    const waits = [b, c].filter((nodeId) =>
      sim.diagnoseNode(nodeId)?.includes("waits for its disk"),
    );
    expect(waits.length).toBeGreaterThan(0);
  });

  test("a leader is diagnosed as having a full disk when all disks are full", () => {
    const sim = new DiagnosedCluster(3);
    const disk = { ...NO_DISK_FAULT, full: true };
    for (const nodeId of sim.ids) sim.begin({ kind: "disk", nodeId, disk });
    // The first leader hands over before it learns that the other disks are full too.
    const a = sim.run(1).leaderId;
    expect(sim.diagnoseNode(a)).toBe(`Node ${a} has a full disk: it takes only what frees space`);
  });
});

describe("logs", () => {
  test("a follower that receives only heartbeats is diagnosed as lagging", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim.cut(a, b, "append").ask(PUT_REQUEST);
    const [had, has] = [sim.node(b).lastIndex, sim.node(a).lastIndex];
    expect(sim.run(0.2).diagnoseNode(b)).toBe(
      `The log of node ${b} ends before the leader's: at index ${had}, not ${has}`,
    );
  });

  test("a follower whose responses are lost is diagnosed as not reaching the leader", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    expect(sim.cut(b, a).run(0.1).diagnoseNode(b)).toBe(`Node ${a} does not hear node ${b}`);
  });

  /**
   * Crashes a leader that has replicated an uncommitted entry to `copies` followers, and elects one
   * of those followers.
   */
  const leftBehind = (copies: number) => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0, ...others] = sim.ids;
    for (const other of [b, ...others]) sim.cut(other, a);
    for (const other of others.slice(copies - 1)) sim.cut(a, other, "append");
    const index = sim.node(a).lastIndex + 1;
    sim.put(a).until(() => sim.node(b).durableIndex === index);
    sim.run(0.1).begin({ kind: "crash", nodeId: a }, { kind: "heal" });
    sim.run(0.31).begin({ kind: "campaign", nodeId: b });
    sim.until(() => sim.leaderId === b);
    return { sim, b, index };
  };

  test("an old-term entry on a majority is diagnosed as waiting for a current-term entry (Figure 8)", () => {
    const { sim, b, index } = leftBehind(2);
    expect(sim.diagnoseNode(b)).toBe(
      `Index ${index}, an entry of an older term, waits for one of the leader's own term (5.4.2)`,
    );
  });

  test("the diagnosis of a new leader says that its first entry commits the preceding entry", () => {
    const { sim, b, index } = leftBehind(1);
    expect(sim.diagnoseNode(b)).toBe(
      `Index ${index + 1}, of the leader's own term, commits ${index} with it`,
    );
  });

  test("a write stored only on a deposed leader is diagnosed as being overwritten", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, ...others] = sim.ids;
    const index = sim.node(a).lastIndex + 1;
    sim
      .partition([a], others)
      .put(a)
      .until(() => ![0, a].includes(sim.leaderId));
    expect(sim.diagnoseRequest()).toBe(
      `Node ${sim.leaderId} leads now, and does not have this entry at index ${index}`,
    );
  });

  test("a learner is diagnosed as having no vote", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0, c = 0, d = 0] = sim.ids;
    sim.act({ kind: "set-voters", nodeIds: [a, b, c] });
    expect(sim.run(1).diagnoseNode(d)).toBe(
      `Node ${d} is a learner: it receives the log, but does not vote`,
    );
  });
});

describe("requests", () => {
  test("the diagnosis of a request names the paused node that received it", () => {
    const sim = new DiagnosedCluster();
    const [, b = 0] = sim.ids;
    sim.cut(b, sim.leaderId).put(b).run(0.1).begin({ kind: "pause", nodeId: b }).run(0.1);
    expect(sim.diagnoseRequest()).toBe(
      `Node ${b} is paused: it neither receives nor sends messages`,
    );
  });

  test("the diagnosis of a forwarded request names the paused leader", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim.begin({ kind: "pause", nodeId: a }).put(b).run(0.1);
    expect(sim.diagnoseRequest()).toBe(
      `Node ${a} is paused: it neither receives nor sends messages`,
    );
  });

  test("the diagnosis of a request that cannot reach the leader names the cut link", () => {
    const sim = new DiagnosedCluster();
    const [a = 0, b = 0] = sim.ids;
    sim.cut(b, a).put(b).run(0.05);
    expect(sim.diagnoseRequest()).toBe(`Node ${a} does not hear node ${b}`);
  });

  test("the diagnosis of a request says so when time is frozen", () => {
    const sim = new DiagnosedCluster();
    sim.put(sim.leaderId).cluster.emitSpeed(1, true);
    expect(sim.diagnoseRequest()).toBe("Time is frozen");
  });
});

test("a healthy cluster has no problem diagnosis, with or without load", () => {
  const sim = new DiagnosedCluster();
  sim.ask(PUT_REQUEST);
  sim.run(0.2);
  expect(sim.ids.map((nodeId) => sim.diagnoseNode(nodeId))).toEqual([null, null, null, null, null]);
  for (let ms = 0; ms < 1000; ms += 10) {
    sim.put(null, `put-${ms}`).run(0.01);
    const diagnoses = sim.ids.flatMap((nodeId) => diagnoseNode(sim.view, nodeId) ?? []);
    expect(diagnoses.filter((diagnosis) => severityOf(diagnosis) === "blocked")).toEqual([]);
  }
});
