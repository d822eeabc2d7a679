/** Tests the actions and the determinism of an interactive simulated cluster. */
import { CUT, DEFAULT_TIMING, NO_DISK_FAULT } from "@raftarium/faults";
import type { ClusterAction } from "@raftarium/faults";
import { leaderOf } from "@raftarium/observer";
import type { MessageFlight } from "@raftarium/observer";
import { createRaft } from "@raftarium/raft";
import type { Effect, Raft, RaftOptions } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import { GET, PUT, Watched } from "../testing/watched.ts";

const SECOND = 1_000_000;
const DONE = { ok: true, message: "" };

test("a simulated cluster elects a leader and serves requests sent to any node", () => {
  const world = new Watched().run(2);
  expect(world.leaderId).toBeGreaterThan(0);
  const follower = (world.leaderId % 5) + 1;
  const put = world.ask({ ...PUT, nodeId: follower });
  expect(put).toMatchObject({ outcome: "ok", revision: 2, nodeId: follower });
  expect(world.view.requests.get("put")?.forwardedTo).toBe(world.leaderId);
  expect(world.ask(GET)).toMatchObject({ outcome: "ok", value: "pear", count: 1 });
  expect(world.ask({ ...PUT, operation: "delete", value: "", requestId: "d" })?.count).toBe(1);
  const own = world.ask({ ...GET, requestId: "g2", serializable: true });
  expect(own).toMatchObject({ outcome: "ok", value: null });
  expect(world.view.lostCount).toBe(0);
});

test("a crashed leader is replaced, and recovers its log after a restart", () => {
  const world = new Watched().run(2);
  const first = world.leaderId;
  world.ask(PUT);
  expect(world.act({ kind: "crash", nodeId: first })).toEqual(DONE);
  expect(world.act({ kind: "crash", nodeId: first })?.message).toBe(
    `cannot crash node ${first}: expected it to be starting or running or paused, but it is crashed`,
  );
  expect(world.run(3).leaderId).not.toBe(first);
  expect(world.ask({ ...GET, requestId: "2" })?.value).toBe("pear");
  expect(world.act({ kind: "restart", nodeId: first })).toEqual(DONE);
  const back = world.run(1).view.nodes.find(({ nodeId }) => nodeId === first);
  expect(back).toMatchObject({ health: "running", incarnation: 2, rows: [{ key: "fruit" }] });
});

test("a write to an isolated leader has an unknown outcome, and a session write succeeds after healing", () => {
  const world = new Watched().run(2);
  const cutOff = world.leaderId;
  const others = [1, 2, 3, 4, 5].filter((nodeId) => nodeId !== cutOff);
  world.act({ kind: "partition", groups: [[cutOff], others] });
  const lost = world.ask({ ...PUT, nodeId: cutOff });
  expect(lost?.outcome).toBe("unknown");
  expect(world.leaderId).not.toBe(cutOff);
  expect(world.act({ kind: "heal" })).toEqual(DONE);
  const once = world.run(1).ask({ ...PUT, once: true, requestId: "once" });
  expect(once).toMatchObject({ outcome: "ok", once: { attempts: 1 } });
  expect(world.view.violations).toEqual([]);
});

test("members can be added, demoted, replaced and removed", () => {
  const world = new Watched(1, 3).run(2);
  expect(world.act({ kind: "add-node" })).toEqual(DONE);
  expect(world.view.nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3, 4]);
  expect(leaderOf(world.view)?.configuration.voters).toContain(4);
  expect(world.act({ kind: "set-voters", nodeIds: [1, 2, 3] })).toEqual(DONE);
  expect(leaderOf(world.run(1).view)?.configuration.learners).toEqual([4]);
  const leader = world.leaderId;
  expect(world.act({ kind: "wipe", nodeId: leader })).toEqual(DONE);
  const ids = world.run(1).view.nodes.map(({ nodeId }) => nodeId);
  expect(ids).toEqual([1, 2, 3, 4, 5].filter((nodeId) => nodeId !== leader));
  expect(world.act({ kind: "remove-node", nodeId: 4 })).toEqual(DONE);
  expect(world.view.nodes.map(({ nodeId }) => nodeId)).not.toContain(4);
});

test("a message can be delivered, dropped, duplicated or held manually", () => {
  const world = new Watched().run(2);
  const flying = (): MessageFlight => {
    for (;;) {
      const found = [...world.view.messages.values()].find(({ end }) => end === null);
      if (found !== undefined) return found;
      world.run(0.001);
    }
  };
  const ends = (what: "deliver" | "drop" | "duplicate"): string | null | undefined => {
    const { id: messageId, key } = flying();
    const atUs = world.cluster.nowUs;
    world.cluster.act({ kind: "step", step: { what, messageId } });
    expect(world.cluster.nowUs).toBe(atUs);
    return world.view.messages.get(key)?.end;
  };
  expect(ends("deliver")).toBe("received");
  expect(ends("drop")).toBe("dropped");
  expect(ends("duplicate")).toBe("received");
  const { id: held, key } = flying();
  world.cluster.act({ kind: "step", step: { what: "hold", messageId: held } });
  expect(world.run(1).view.messages.get(key)).toMatchObject({ held: true, end: null });
  expect(world.act({ kind: "step", step: { what: "deliver", messageId: held } })).toEqual(DONE);
});

/** Creates a broken core that grants every vote request. */
function createGenerousRaft(options: RaftOptions): Raft {
  const raft = createRaft(options);
  const granting = (effect: Effect): Effect =>
    effect.kind === "send" && effect.message.type === "request-vote-response"
      ? { ...effect, message: { ...effect.message, voteGranted: true } }
      : effect;
  return {
    step: (input) => raft.step(input).map(granting),
    basicStatus: () => raft.basicStatus(),
    status: () => raft.status(),
    waitsFor: () => raft.waitsFor(),
    shortOfSpace: () => raft.shortOfSpace(),
    entries: (from, to) => raft.entries(from, to),
    snapshotMetadata: (index) => raft.snapshotMetadata(index),
    senderTo: (target) => raft.senderTo(target),
    addressOf: (target) => raft.addressOf(target),
    setObserving: (observing) => raft.setObserving(observing),
    inside: () => raft.inside(),
  };
}

test("an invariant violation is reported to observers", () => {
  const world = new Watched(1, 3, { createRaft: createGenerousRaft });
  world.run(0.1);
  world.cluster.act({ kind: "campaign", nodeId: 1 });
  world.cluster.act({ kind: "campaign", nodeId: 2 });
  const broken = world.run(1).view.violations.map(({ invariant }) => invariant);
  expect(broken).toContain("election safety");
});

test(
  "the timing action changes the heartbeat rate, and the load action generates writes",
  { timeout: 30_000 },
  () => {
    const world = new Watched().run(2);
    const heartbeats = (): number => {
      const from = world.observations.length;
      const observed = world.run(2).observations.slice(from);
      return observed.filter(
        ({ body }) =>
          body.kind === "message-sent" && body.message.kind === "heartbeat" && !body.message.reply,
      ).length;
    };
    const before = heartbeats();
    const timing = { heartbeatMs: 100, electionTimeoutMinMs: 1000, electionTimeoutMaxMs: 2000 };
    expect(world.act({ kind: "timing", timing })).toEqual(DONE);
    expect(heartbeats() / before).toBeCloseTo(0.5, 1);
    world.act({ kind: "load", requestsPerSecond: 50 });
    const load = world.run(3).view.load;
    expect(load).toMatchObject({ requestsPerSecond: 50, failedPerSecond: 0 });
    expect(Math.abs(load!.answeredPerSecond - 50)).toBeLessThan(4);
  },
);

test("two nodes that time out together after a leader crash split the vote", () => {
  const world = new Watched().run(3);
  const { leaderId } = world;
  const term = world.view.nodes[0]!.term;
  const [first, second] = [1, 2, 3, 4, 5].filter((nodeId) => nodeId !== leaderId) as [
    number,
    number,
  ];
  expect(world.act({ kind: "crash", nodeId: leaderId })?.ok).toBe(true);
  for (const nodeId of [first, second]) world.act({ kind: "campaign", nodeId });
  const observed = world.run(0.05).view.nodes.filter((node) => node.role === "candidate");
  expect(observed.map((node) => [node.nodeId, node.term])).toEqual([
    [first, term + 1],
    [second, term + 1],
  ]);
  expect(world.leaderId).toBe(0);
  expect(world.run(5).leaderId).toBeGreaterThan(0);
});

/** A scenario with many kinds of action, each at a time when it has an effect. */
const STORY: readonly (readonly [seconds: number, action: ClusterAction])[] = [
  [1, { kind: "request", request: PUT }],
  [0.2, { kind: "load", requestsPerSecond: 30 }],
  [1, { kind: "load", requestsPerSecond: 0 }],
  [0.1, { kind: "link", link: { source: 1, target: 2, ...CUT, cut: false, dropRate: 0.5 } }],
  [0.5, { kind: "link", link: { source: 2, target: 3, ...CUT, cut: false, jitterMs: 80 } }],
  [0.5, { kind: "clock", nodeId: 3, clock: { rate: 1.5 } }],
  [0.5, { kind: "disk", nodeId: 2, disk: { ...NO_DISK_FAULT, delayMs: 40 } }],
  [0.5, { kind: "disk", nodeId: 4, disk: { ...NO_DISK_FAULT, full: true } }],
  [0.5, { kind: "disk", nodeId: 5, disk: { ...NO_DISK_FAULT, fail: true } }],
  [0.5, { kind: "request", request: { ...PUT, requestId: "2", once: true } }],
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

function live(seed: number, story: typeof STORY): Watched {
  const world = new Watched(seed);
  for (const [seconds, action] of story) world.run(seconds).cluster.act(action);
  return world.run(3);
}

describe("determinism", { timeout: 30_000 }, () => {
  const first = live(7, STORY);

  test("the same seed and actions produce identical observations and trace hashes", () => {
    const second = live(7, STORY);
    expect(JSON.stringify(second.observations)).toBe(JSON.stringify(first.observations));
    expect(second.cluster.traceHash).toBe(first.cluster.traceHash);
    expect(first.view.violations).toEqual([]);
  });

  test("a different seed or one fewer action produces a different trace hash", () => {
    const hashes = [first, live(8, STORY), live(7, STORY.slice(0, -1))].map(
      ({ cluster }) => cluster.traceHash,
    );
    expect(new Set(hashes).size).toBe(3);
  });

  test("the trace hash does not depend on the increments in which time advances", () => {
    const [whole, pieces] = [new Watched(3), new Watched(3)];
    whole.run(4);
    while (pieces.cluster.nowUs < 4 * SECOND) pieces.cluster.run(pieces.cluster.nowUs + 16_667);
    pieces.cluster.run(4 * SECOND);
    whole.run(1);
    pieces.cluster.run(5 * SECOND);
    expect(pieces.cluster.traceHash).toBe(whole.cluster.traceHash);
  });
});
