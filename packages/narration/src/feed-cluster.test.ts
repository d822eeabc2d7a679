/** Tests the feed lines for links, timing, snapshots, reads and membership. */
import type { ObservationBody } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { createFeed } from "./index.ts";
import { configured, cut, health, link, links, message, role } from "@raftarium/observer/testing";
import { createFeedFixture } from "./testing/feed.ts";

test("the feed reports timing and load when they are set, and not on every load update", () => {
  const { emit, texts } = createFeedFixture();
  const timing = { heartbeatMs: 50, electionTimeoutMinMs: 100, electionTimeoutMaxMs: 400 };
  emit(0, { kind: "timing-changed", timing });
  const load = { answeredPerSecond: 0, failedPerSecond: 0, latencyMs: 0 };
  emit(0, { kind: "load-changed", load: { ...load, requestsPerSecond: 100 } });
  emit(0, { kind: "load-changed", load: { ...load, requestsPerSecond: 100, failedPerSecond: 3 } });
  emit(0, { kind: "load-changed", load: { ...load, requestsPerSecond: 0 } });
  expect(texts()).toEqual([
    "The load ended",
    "Clients write 100 times a second",
    "Raft's timeouts are now a heartbeat every 50 ms, an election after 100 to 400 ms of silence",
  ]);
});

test("the feed reports a layout and a new node's site, but no removal and no repetition", () => {
  const { emit, texts } = createFeedFixture();
  for (const last of [[3], [3], [], [4]]) {
    const groups = [[1], [2], last].map((nodeIds) => ({ nodeIds }));
    emit(0, { kind: "sites-changed", sites: { groups, roundTripMs: 80 } });
  }
  emit(0, { kind: "sites-changed" });
  expect(texts()).toEqual([
    "The nodes are now in one site",
    "Node 4 is in site C",
    "The nodes are now in three sites, with a round trip of 80 ms",
  ]);
});

describe("links", () => {
  test("the feed describes one-way cuts, two-way cuts, delays, loss and healing", () => {
    const { emit, texts } = createFeedFixture();
    emit(0, links(cut(1, 2)));
    emit(0, links(cut(1, 2), cut(2, 1)));
    emit(0, links(cut(2, 1)));
    emit(0, links(cut(2, 1), link(3, 4, { delayMs: 120, dropRate: 0.3 })));
    emit(0, links(link(3, 4, { cut: true, messageKinds: ["vote"] })));
    emit(0, links(link(3, 4)));
    expect(texts()).toEqual([
      "The link between 3 and 4 was healed",
      "The link from 2 to 1 was healed; the link from 3 to 4 was cut (vote only)",
      "The link from 3 to 4 takes 120 ms longer and loses 30 % of its messages",
      "The link from 1 to 2 was healed",
      "The link between 1 and 2 was cut",
    ]);
  });

  test("cutting both directions of a link at once produces one line", () => {
    const { emit, texts } = createFeedFixture();
    emit(0, links(cut(1, 2), cut(2, 1)));
    expect(texts()).toEqual(["The link between 1 and 2 was cut"]);
  });

  test("the same fault on all links produces one sentence", () => {
    const { emit, texts } = createFeedFixture();
    const ids = [1, 2, 3, 4, 5];
    const pairs = ids.flatMap((a) => ids.filter((b) => b !== a).map((b) => [a, b] as const));
    emit(0, links(...pairs.map(([a, b]) => link(a, b, { dropRate: 0.2 }))));
    expect(texts()).toEqual(["Each link loses 20 % of its messages"]);
  });

  test("the feed tells cuts apart from a delay that outlasts them, and skips a new node's links", () => {
    const { emit, texts } = createFeedFixture();
    const setAll = (delayMs: number, isolatedId: number | null, ids = [1, 2, 3, 4, 5]) => {
      const linkOf = (a: number, b: number) =>
        link(a, b, { delayMs, cut: a === isolatedId || b === isolatedId });
      emit(0, links(...ids.flatMap((a) => ids.filter((b) => b !== a).map((b) => linkOf(a, b)))));
    };
    setAll(0, 4);
    setAll(100, 4);
    setAll(100, null);
    setAll(100, null, [1, 2, 3, 4, 5, 6]);
    expect(texts()).toEqual([
      "All links were reconnected",
      "Each link takes 100 ms longer",
      "Node 4 was cut off from all others",
    ]);
  });

  test("the feed describes a partition by its groups and an isolated node by its id", () => {
    const { emit, texts } = createFeedFixture();
    const apart = (...groups: readonly number[][]) =>
      links(
        ...groups.flatMap((group) =>
          group.flatMap((a) =>
            groups
              .filter((other) => other !== group)
              .flatMap((other) => other.map((b) => cut(a, b))),
          ),
        ),
      );
    emit(0, apart([1, 2], [3, 4, 5]));
    emit(0, links());
    emit(0, apart([4], [1, 2, 3, 5]));
    emit(0, links());
    emit(0, apart([1], [2, 3], [4, 5]));
    expect(texts()).toEqual([
      "The network was split: 1 | 2 and 3 | 4 and 5",
      "All links were healed",
      "Node 4 was cut off from all others",
      "All links were healed",
      "Nodes 1 and 2 were cut off from all others",
    ]);
  });

  test("the feed reports an isolated node even if other links were already cut", () => {
    const { emit, texts } = createFeedFixture();
    const bothWays = (a: number, b: number) => [
      link(a, b, { cut: true }),
      link(b, a, { cut: true }),
    ];
    const before = bothWays(1, 3);
    emit(0, links(...before));
    emit(0, links(...before, ...[1, 2, 3, 5].flatMap((other) => bothWays(other, 4))));
    expect(texts()[0]).toBe("Node 4 was cut off from all others");
  });

  test("the feed counts lost messages only on links that have a drop rate", () => {
    const { emit, texts } = createFeedFixture();
    const lost = { kind: "message-dropped", reason: "loss", sentAtUs: 1 } as const;
    const dropped = { ...lost, ...message(1, 2) };
    emit(2, dropped);
    expect(texts()).toEqual([]);
    emit(0, links(link(1, 2, { dropRate: 0.5 })));
    emit(2, dropped);
    emit(2, dropped);
    expect(texts()[0]).toBe("2 messages were lost on the way from 1 to 2");
  });
});

describe("other cluster events", () => {
  test("the feed describes speed changes, frozen time, dropped observations, snapshots and reads", () => {
    const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
    emit(0, { kind: "speed-changed", speed: 0.1, frozen: false });
    emit(0, { kind: "speed-changed", speed: 0.1, frozen: true });
    emit(0, { kind: "speed-changed", speed: 0.1, frozen: false });
    emit(0, { kind: "gap", droppedCount: 31 });
    emit(1, { kind: "log-compacted", throughIndex: 9, snapshotIndex: 9, snapshotTerm: 1 });
    emit(1, { kind: "log-compacted", throughIndex: 9, snapshotIndex: 12, snapshotTerm: 1 });
    const transfer = { direction: "sending", peerId: 5, snapshotIndex: 9 } as const;
    emit(1, { kind: "snapshot-transfer", ...transfer, offset: 0, done: false });
    emit(1, { kind: "snapshot-transfer", ...transfer, offset: 10, done: false });
    emit(1, { kind: "snapshot-transfer", ...transfer, offset: 20, done: true });
    emit(5, { kind: "restored", snapshotIndex: 9, rows: [] });
    emit(1, { kind: "read-confirmed", index: 9, readCount: 2, acknowledgedBy: [2, 3] });
    expect(texts()).toEqual([
      "Node 1 confirmed leadership for 2 linearizable reads with 2 followers (ReadIndex)",
      "Node 5 restored a snapshot through index 9",
      "Node 1 finished InstallSnapshot to node 5, through index 9",
      "Node 1 started InstallSnapshot to node 5, through index 9",
      "Node 1 compacted the log through index 9",
      "Some of what happened here is missing from this list",
      "Time was unfrozen",
      "Time was frozen",
      "The speed is now 0.1×",
    ]);
  });

  test("the feed describes lease reads and single-voter reads differently from quorum-confirmed reads", () => {
    const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
    emit(1, { kind: "read-confirmed", index: 9, readCount: 1, acknowledgedBy: [] });
    expect(texts()[0]).toBe(
      "Node 1 confirmed leadership for a linearizable read by its leader lease, which relies on clocks",
    );
    emit(1, configured([1], {}, 10, true));
    emit(1, { kind: "read-confirmed", index: 10, readCount: 1, acknowledgedBy: [] });
    expect(texts()[0]).toBe(
      "Node 1 confirmed leadership for a linearizable read: it is the only voter",
    );
  });

  test("the feed gives the reason when a leader steps down after removing itself", () => {
    const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
    emit(1, role("learner", 1, { reason: "the configuration without it is committed" }));
    expect(texts()).toEqual(["Node 1 stepped down: the configuration without it is committed"]);
  });

  test("the feed lists voters, learners and both halves of a joint configuration", () => {
    const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
    emit(1, configured([1, 2, 3], { learners: [4] }, 2));
    emit(1, configured([1, 4, 5], { votersOutgoing: [1, 2, 3] }, 3));
    expect(texts()).toEqual([
      "Node 1 proposed configuration: voters 1, 4, 5, jointly with 1, 2, 3",
      "Node 1 proposed configuration: voters 1, 2, 3; learner 4",
    ]);
  });

  test("a configuration that only adds data directory ids is not reported as a membership change", () => {
    const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
    const change = (voters: number[], index: number, committed: boolean) => {
      const directories = Object.fromEntries(voters.map((nodeId) => [nodeId, 100 + nodeId]));
      const identities = { clusterId: 101, directories };
      const configuration = { voters, votersOutgoing: [], learners: [], addresses: {}, identities };
      emit(1, { kind: "configuration-changed", configuration, index, committed });
    };
    change([1, 2, 3, 4, 5], 2, false);
    change([1, 2, 3, 4, 5], 2, true);
    expect(texts()).toEqual([]);
    change([1, 2, 3, 4], 3, false);
    change([1, 2, 3, 4], 3, true);
    expect(texts()).toEqual([
      "Node 1 committed configuration: voters 1, 2, 3, 4",
      "Node 1 proposed configuration: voters 1, 2, 3, 4",
    ]);
  });

  test("the feed reports an excluded node once, with the reason", () => {
    const { emit, texts } = createFeedFixture();
    emit(2, { kind: "excluded", exclusion: "forgotten" });
    expect(texts()).toEqual(["Node 2 is excluded: its data directory was lost"]);
  });

  test("the feed reports the progress and problems of replacing a lost node", () => {
    const { emit, texts } = createFeedFixture();
    const change = (successorId: number | null, problem: string) =>
      emit(0, { kind: "replacement-changed", lostId: 2, successorId, problem });
    change(null, "");
    expect(texts()).toEqual(["Node 2 is being replaced by a new member, at the same address"]);
    change(null, "there is no leader");
    change(6, "");
    expect(texts()).toEqual([
      "Node 6 replaced node 2, and is catching up",
      "Node 2 can't be replaced yet: there is no leader",
      "Node 2 is being replaced by a new member, at the same address",
    ]);
  });

  test("an invariant violation has the tone 'broken' and includes its explanation", () => {
    const { emit, lines, texts } = createFeedFixture();
    const explanation = "Nodes 1 and 2 both led term 3.";
    emit(0, { kind: "invariant-violated", invariant: "Election safety", explanation });
    expect(texts()).toEqual([`Invariant violated: Election safety. ${explanation}`]);
    expect(lines()[0]?.tone).toBe("broken");
  });

  test("heartbeats are counted in one feed line with the display style 'heartbeat'", () => {
    const { emit, lines, texts } = createFeedFixture();
    for (let target = 2; target <= 5; target += 1) {
      emit(1, { kind: "message-sent", ...message(1, target, target) });
    }
    expect(texts()).toEqual(["Node 1 sent 4 heartbeats"]);
    expect(lines()[0]?.tone).toBe("heartbeat");
  });

  test("the feed drops its oldest lines, and a line keeps its id when events are merged into it", () => {
    const feed = createFeed(20);
    const take = (nodeId: number, at: number, body: ObservationBody) =>
      feed.take({ nodeId, incarnation: at, sequence: at, timeUs: at * 1_000_000, body });
    for (let at = 1; at <= 200; at += 1) {
      take(1, at, health(at % 2 === 0 ? "crashed" : "starting", { pid: at }));
    }
    expect(feed.lines()).toHaveLength(20);
    take(0, 201, { kind: "gap", droppedCount: 31 });
    const { id } = feed.lines()[0] ?? { id: -1 };
    take(0, 900, { kind: "gap", droppedCount: 1 });
    expect(feed.lines()[0]).toMatchObject({ id, atUs: 900_000_000, count: 2 });
    expect(feed.lines()).toBe(feed.lines());
  });
});
