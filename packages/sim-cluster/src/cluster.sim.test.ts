/** Tests the actions and the determinism of an interactive simulated cluster. */
import { CUT, DEFAULT_TIMING, NO_DISK_FAULT, type ClusterAction } from "@raftarium/faults";
import { leaderOf, type MessageFlight } from "@raftarium/observer";
import { createRaft, type Effect, type Raft, type RaftOptions } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import { GET_REQUEST, PUT_REQUEST, ObservedCluster } from "./testing/observed-cluster.ts";

const SECOND = 1_000_000;
const DONE = { ok: true, message: "" };

test("a simulated cluster elects a leader and serves requests sent to any node", () => {
  const sim = new ObservedCluster().run(2);
  expect(sim.leaderId).toBeGreaterThan(0);
  const follower = (sim.leaderId % 5) + 1;
  const put = sim.ask({ ...PUT_REQUEST, nodeId: follower });
  expect(put).toMatchObject({ outcome: "ok", revision: 2, nodeId: follower });
  expect(sim.view.requests.get("put")?.forwardedTo).toBe(sim.leaderId);
  expect(sim.ask(GET_REQUEST)).toMatchObject({ outcome: "ok", value: "pear", count: 1 });
  expect(sim.ask({ ...PUT_REQUEST, operation: "delete", value: "", requestId: "d" })?.count).toBe(
    1,
  );
  const own = sim.ask({ ...GET_REQUEST, requestId: "g2", serializable: true });
  expect(own).toMatchObject({ outcome: "ok", value: null });
  expect(sim.view.lostCount).toBe(0);
});

test("a crashed leader is replaced, and recovers its log after a restart", () => {
  const sim = new ObservedCluster().run(2);
  const first = sim.leaderId;
  sim.ask(PUT_REQUEST);
  expect(sim.act({ kind: "crash", nodeId: first })).toEqual(DONE);
  expect(sim.act({ kind: "crash", nodeId: first })?.message).toBe(
    `cannot crash node ${first}: expected it to be starting or running or paused, but it is crashed`,
  );
  expect(sim.run(3).leaderId).not.toBe(first);
  expect(sim.ask({ ...GET_REQUEST, requestId: "2" })?.value).toBe("pear");
  expect(sim.act({ kind: "restart", nodeId: first })).toEqual(DONE);
  const back = sim.run(1).view.nodes.find(({ nodeId }) => nodeId === first);
  expect(back).toMatchObject({ health: "running", incarnation: 2, rows: [{ key: "fruit" }] });
});

test("a write to an isolated leader has an unknown outcome, and a session write succeeds after healing", () => {
  const sim = new ObservedCluster().run(2);
  const cutOff = sim.leaderId;
  const others = [1, 2, 3, 4, 5].filter((nodeId) => nodeId !== cutOff);
  sim.act({ kind: "partition", groups: [[cutOff], others] });
  const lost = sim.ask({ ...PUT_REQUEST, nodeId: cutOff });
  expect(lost?.outcome).toBe("unknown");
  expect(sim.leaderId).not.toBe(cutOff);
  expect(sim.act({ kind: "heal" })).toEqual(DONE);
  const once = sim.run(1).ask({ ...PUT_REQUEST, once: true, requestId: "once" });
  expect(once).toMatchObject({ outcome: "ok", once: { attempts: 1 } });
  expect(sim.view.violations).toEqual([]);
});

test("members can be added, demoted, replaced and removed", () => {
  const sim = new ObservedCluster(1, 3).run(2);
  expect(sim.act({ kind: "add-node" })).toEqual(DONE);
  expect(sim.view.nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3, 4]);
  expect(leaderOf(sim.view)?.configuration.voters).toContain(4);
  expect(sim.act({ kind: "set-voters", nodeIds: [1, 2, 3] })).toEqual(DONE);
  expect(leaderOf(sim.run(1).view)?.configuration.learners).toEqual([4]);
  const leader = sim.leaderId;
  expect(sim.act({ kind: "wipe", nodeId: leader })).toEqual(DONE);
  const ids = sim.run(1).view.nodes.map(({ nodeId }) => nodeId);
  expect(ids).toEqual([1, 2, 3, 4, 5].filter((nodeId) => nodeId !== leader));
  expect(sim.act({ kind: "remove-node", nodeId: 4 })).toEqual(DONE);
  expect(sim.view.nodes.map(({ nodeId }) => nodeId)).not.toContain(4);
});

test("a message can be delivered, dropped, duplicated or held manually", () => {
  const sim = new ObservedCluster().run(2);
  const nextInFlight = (): MessageFlight => {
    for (;;) {
      const found = [...sim.view.messages.values()].find(({ end }) => end === null);
      if (found !== undefined) return found;
      sim.run(0.001);
    }
  };
  const ends = (operation: "deliver" | "drop" | "duplicate"): string | null | undefined => {
    const { id: messageId, key } = nextInFlight();
    const atUs = sim.cluster.nowUs;
    sim.cluster.act({ kind: "step", step: { what: operation, messageId } });
    expect(sim.cluster.nowUs).toBe(atUs);
    return sim.view.messages.get(key)?.end;
  };
  expect(ends("deliver")).toBe("received");
  expect(ends("drop")).toBe("dropped");
  expect(ends("duplicate")).toBe("received");
  const { id: held, key } = nextInFlight();
  sim.cluster.act({ kind: "step", step: { what: "hold", messageId: held } });
  expect(sim.run(1).view.messages.get(key)).toMatchObject({ held: true, end: null });
  expect(sim.act({ kind: "step", step: { what: "deliver", messageId: held } })).toEqual(DONE);
});

/** Creates a broken core that grants every vote request. */
function createGenerousRaft(options: RaftOptions): Raft {
  const raft = createRaft(options);
  const granting = (effect: Effect): Effect =>
    effect.kind === "send" && effect.message.type === "request-vote-response"
      ? { ...effect, message: { ...effect.message, voteGranted: true } }
      : effect;
  return {
    ...raft,
    step: (input) => raft.step(input).map(granting),
  };
}

test("an invariant violation is reported to observers", () => {
  const sim = new ObservedCluster(1, 3, { createRaft: createGenerousRaft });
  sim.run(0.1);
  sim.cluster.act({ kind: "campaign", nodeId: 1 });
  sim.cluster.act({ kind: "campaign", nodeId: 2 });
  const broken = sim.run(1).view.violations.map(({ invariant }) => invariant);
  expect(broken).toContain("election safety");
});

test("the timing action changes the heartbeat rate, and the load action generates writes", () => {
  const sim = new ObservedCluster().run(2);
  const heartbeats = (): number => {
    const from = sim.observations.length;
    const observed = sim.run(2).observations.slice(from);
    return observed.filter(
      ({ body }) =>
        body.kind === "message-sent" && body.message.kind === "heartbeat" && !body.message.reply,
    ).length;
  };
  const before = heartbeats();
  const timing = { heartbeatMs: 100, electionTimeoutMinMs: 1000, electionTimeoutMaxMs: 2000 };
  expect(sim.act({ kind: "timing", timing })).toEqual(DONE);
  expect(heartbeats() / before).toBeCloseTo(0.5, 1);
  sim.act({ kind: "load", requestsPerSecond: 50 });
  const load = sim.run(3).view.load;
  expect(load).toMatchObject({ requestsPerSecond: 50, failedPerSecond: 0 });
  expect(Math.abs(load!.answeredPerSecond - 50)).toBeLessThan(4);
});

test("two nodes that time out together after a leader crash split the vote", () => {
  const sim = new ObservedCluster().run(3);
  const { leaderId } = sim;
  const term = sim.view.nodes[0]!.term;
  const [first, second] = [1, 2, 3, 4, 5].filter((nodeId) => nodeId !== leaderId) as [
    number,
    number,
  ];
  expect(sim.act({ kind: "crash", nodeId: leaderId })?.ok).toBe(true);
  for (const nodeId of [first, second]) sim.act({ kind: "campaign", nodeId });
  const observed = sim.run(0.05).view.nodes.filter((node) => node.role === "candidate");
  expect(observed.map((node) => [node.nodeId, node.term])).toEqual([
    [first, term + 1],
    [second, term + 1],
  ]);
  expect(sim.leaderId).toBe(0);
  expect(sim.run(5).leaderId).toBeGreaterThan(0);
});

/** A scenario with many kinds of action, each at a time when it has an effect. */
const SCENARIO: readonly (readonly [seconds: number, action: ClusterAction])[] = [
  [1, { kind: "request", request: PUT_REQUEST }],
  [0.2, { kind: "load", requestsPerSecond: 30 }],
  [1, { kind: "load", requestsPerSecond: 0 }],
  [0.1, { kind: "link", link: { source: 1, target: 2, ...CUT, cut: false, dropRate: 0.5 } }],
  [0.5, { kind: "link", link: { source: 2, target: 3, ...CUT, cut: false, jitterMs: 80 } }],
  [0.5, { kind: "clock", nodeId: 3, clock: { rate: 1.5 } }],
  [0.5, { kind: "disk", nodeId: 2, disk: { ...NO_DISK_FAULT, delayMs: 40 } }],
  [0.5, { kind: "disk", nodeId: 4, disk: { ...NO_DISK_FAULT, full: true } }],
  [0.5, { kind: "disk", nodeId: 5, disk: { ...NO_DISK_FAULT, fail: true } }],
  [0.5, { kind: "request", request: { ...PUT_REQUEST, requestId: "2", once: true } }],
  [1, { kind: "restart", nodeId: 5 }],
  [0.5, { kind: "heal" }],
  [0.5, { kind: "timing", timing: { ...DEFAULT_TIMING, heartbeatMs: 100 } }],
  [0.5, { kind: "pause", nodeId: 1 }],
  [1, { kind: "resume", nodeId: 1 }],
  [0.5, { kind: "campaign", nodeId: 3 }],
  [1, { kind: "transfer-leadership", nodeId: 2 }],
  [1, { kind: "stop", nodeId: 2 }],
  [1, { kind: "restart", nodeId: 2 }],
  [1, { kind: "step", step: { what: "fire-timer", nodeId: 4 } }],
  [1, { kind: "add-node" }],
  [
    1,
    {
      kind: "partition",
      groups: [
        [1, 2],
        [3, 4, 5],
      ],
    },
  ],
  [2, { kind: "heal" }],
  [1, { kind: "remove-node", nodeId: 5 }],
];

function runScenario(seed: number, scenario: typeof SCENARIO): ObservedCluster {
  const sim = new ObservedCluster(seed);
  for (const [seconds, action] of scenario) sim.run(seconds).cluster.act(action);
  return sim.run(3);
}

describe("determinism", () => {
  const first = runScenario(7, SCENARIO);

  test("the same seed and actions produce identical observations and trace hashes", () => {
    const second = runScenario(7, SCENARIO);
    expect(JSON.stringify(second.observations)).toBe(JSON.stringify(first.observations));
    expect(second.cluster.traceHash).toBe(first.cluster.traceHash);
    expect(first.view.violations).toEqual([]);
  });

  test("a different seed or one fewer action produces a different trace hash", () => {
    const hashes = [first, runScenario(8, SCENARIO), runScenario(7, SCENARIO.slice(0, -1))].map(
      ({ cluster }) => cluster.traceHash,
    );
    expect(new Set(hashes).size).toBe(3);
  });

  test("the trace hash does not depend on the increments in which time advances", () => {
    const [whole, incremental] = [new ObservedCluster(3), new ObservedCluster(3)];
    whole.run(4);
    while (incremental.cluster.nowUs < 4 * SECOND)
      incremental.cluster.run(incremental.cluster.nowUs + 16_667);
    incremental.cluster.run(4 * SECOND);
    whole.run(1);
    incremental.cluster.run(5 * SECOND);
    expect(incremental.cluster.traceHash).toBe(whole.cluster.traceHash);
  });
});
