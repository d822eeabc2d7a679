/**
 * Tests of full disks: leadership moves to a node with free space, and commands that free space are
 * still accepted.
 */
import { describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { bytes, Driver, messages, observations, optionsFor, voters } from "../test/driver.ts";
import type { NodeId } from "./types.ts";
import { append, appendResponse } from "./testing/messages.ts";

const electionTicksMax = 19;

/**
 * Delivers a response in which `from` acknowledges the whole log and reports whether its disk is
 * full.
 */
function respond(node: Driver, from: NodeId, diskFull: boolean): void {
  const { term, lastIndex } = node.raft.status();
  node.receive(
    from,
    appendResponse(term, { matchIndex: lastIndex, ...(diskFull && { diskFull }) }),
  );
}

/**
 * Creates a leader that has been stable for two election timeouts, while `fullPeers` report full
 * disks.
 */
function leader(fullPeers: readonly NodeId[], overrides = {}): Driver {
  const node = new Driver(optionsFor(1, overrides)).lead(2, 3);
  for (let tick = 0; tick < 2 * electionTicksMax; tick++) {
    for (const peer of [2, 3]) respond(node, peer, fullPeers.includes(peer));
    node.tick();
  }
  return node;
}

function rejections(node: Driver, freesSpace = false): string[] {
  const proposals = [{ id: 1, data: bytes("x"), freesSpace }];
  const effects = node.step({ kind: "propose", proposals });
  return effects.flatMap((effect) => (effect.kind === "proposal-refused" ? effect.reason : []));
}

test("the quorum's room counts only active peers, and is unlimited without a quorum", () => {
  const node = leader([], { checkQuorum: false });
  const { term, lastIndex: matchIndex } = node.raft.status();
  const advertise = (from: NodeId, roomBytes: number): void =>
    void node.receive(from, appendResponse(term, { matchIndex, roomBytes }));
  advertise(2, 10);
  expect(node.raft.quorumRoomBytes()).toBe(Infinity);
  advertise(3, 20);
  expect(node.raft.quorumRoomBytes()).toBe(20);
  node.tick(2 * electionTicksMax);
  expect(node.raft.quorumRoomBytes()).toBe(Infinity);
  advertise(2, 10);
  expect(node.raft.quorumRoomBytes()).toBe(10);
});

describe("full disks", () => {
  test("a leader with a full disk transfers leadership to a node with free space regardless of priority", () => {
    const node = leader([2], { priority: 9 });
    expect(node.sentOf("timeout-now")).toEqual([]);
    node.step({ kind: "disk-space", full: true });
    node.tick(2);
    expect(node.raft.status().transferTargetId).toBe(3);
    expect(node.sentOf("timeout-now", 3).length).toBeGreaterThan(0);
  });

  test("proposals are rejected with the reason transferring if only the leader's disk is full", () => {
    const node = leader([]);
    node.step({ kind: "disk-space", full: true });
    expect(rejections(node)).toEqual(["transferring"]);
  });

  test("a leader with a full disk retries a failed transfer after a delay", () => {
    const node = leader([2]);
    node.step({ kind: "disk-space", full: true });
    const wait = (ticks: number): void => {
      for (let tick = 0; tick < ticks; tick++) {
        respond(node, 2, true);
        respond(node, 3, false);
        node.tick();
      }
    };
    wait(electionTicksMax + 2);
    expect(node.raft.status().transferTargetId).toBeNull();
    wait(electionTicksMax + 2);
    expect(node.raft.status().transferTargetId).toBe(3);
  });

  test("if a majority of disks is full, the leader stays and accepts only commands that free space", () => {
    for (const own of [true, false]) {
      const node = leader([2, 3]);
      expect(node.raft.shortOfSpace()).toBe(true);
      node.step({ kind: "disk-space", full: own });
      expect(rejections(node)).toEqual(["disk-full"]);
      expect(rejections(node, true)).toEqual([]);
      node.tick(5);
      expect(node.sentOf("timeout-now")).toEqual([]);
    }
  });

  test("the leader accepts proposals if only a minority of disks is full", () => {
    const node = leader([2]);
    expect(node.raft.shortOfSpace()).toBe(false);
    expect(rejections(node)).toEqual([]);
  });

  test("an inactive peer does not count as having free space", () => {
    const node = leader([2]);
    for (let tick = 0; tick < electionTicksMax; tick++) {
      respond(node, 2, true);
      node.tick();
    }
    expect(rejections(node)).toEqual(["disk-full"]);
  });

  test("the leader does not transfer leadership to a node with a full disk, even on request", () => {
    const node = leader([2]);
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(node.raft.status().transferTargetId).toBeNull();
    node.step({ kind: "transfer-leadership", to: 3 });
    expect(node.raft.status().transferTargetId).toBe(3);
  });

  test("a follower with a full disk reports it in its responses and delays its campaign", () => {
    const node = new Driver(optionsFor(2));
    const heartbeat = () => messages(node.receive(1, append(1, [0, 0])), "append-entries-response");
    expect(heartbeat()[0]).not.toHaveProperty("diskFull");
    node.step({ kind: "disk-space", full: true });
    expect(heartbeat()).toMatchObject([{ diskFull: true }]);
    node.tick(electionTicksMax);
    expect(node.raft.status().role).toBe("follower");
    node.tick(electionTicksMax);
    expect(node.raft.status().role).toBe("candidate");
  });

  test("a leader with a full disk retains no trailing entries after a snapshot", () => {
    for (const full of [false, true]) {
      const node = leader([2, 3], { trailingEntries: 2 });
      node.step({ kind: "disk-space", full });
      for (let count = 0; count < 4; count++) rejections(node, true);
      respond(node, 2, true);
      const { appliedIndex, firstIndex } = node.raft.status();
      expect(firstIndex).toBe(1);
      node.step({ kind: "snapshot-saved", index: appliedIndex });
      expect(node.raft.status().firstIndex).toBe(full ? appliedIndex + 1 : 2);
    }
  });

  test("a cluster elects a stable leader even if all disks are full", () => {
    const nodes = new Cluster({ seed: 3, voterCount: 3 });
    for (const id of [1, 2, 3]) nodes.step(id, { kind: "disk-space", full: true });
    for (let round = 0; round < 200; round++) nodes.runRound();
    const first = nodes.leader!.raft.status();
    for (let round = 0; round < 400; round++) nodes.runRound();
    expect(nodes.leader?.raft.status()).toMatchObject({ id: first.id, term: first.term });
  });

  test("leadership moves to the only node with free space", () => {
    for (const nodeWithSpace of [1, 2, 3]) {
      const nodes = new Cluster({ seed: nodeWithSpace, voterCount: 3 });
      for (let round = 0; round < 100; round++) nodes.runRound();
      for (const id of [1, 2, 3]) {
        if (id !== nodeWithSpace) nodes.step(id, { kind: "disk-space", full: true });
      }
      for (let round = 0; round < 2 * electionTicksMax; round++) nodes.runRound();
      expect(nodes.leader?.id).toBe(nodeWithSpace);
    }
  });
});

describe("a follower's room", () => {
  /** Creates a leader whose follower 2 reports `space`, and proposes five entries of one byte. */
  function setUp(space: { roomBytes: number; diskFull?: boolean }, overrides = {}) {
    const node = leader([], overrides);
    const { term, lastIndex } = node.raft.status();
    const report = (fields: object = space) =>
      node.receive(2, appendResponse(term, { matchIndex: lastIndex, ...fields }));
    report();
    for (let count = 0; count < 5; count++) rejections(node);
    const sentCount = (): number => node.raft.status().progress[0]!.nextIndex - 1 - lastIndex;
    return { node, report, sentCount };
  }
  const full = { roomBytes: 0, diskFull: true };

  test("the leader sends only what fits, and the rest once there is room", () => {
    const { report, sentCount } = setUp({ roomBytes: 2 });
    expect(sentCount()).toBe(2);
    report({ roomBytes: 4 });
    expect(sentCount()).toBe(4);
    report({});
    expect(sentCount()).toBe(5);
  });

  test("the leader exceeds the room at once if a majority is full", () => {
    const { node, sentCount } = setUp(full);
    expect(sentCount()).toBe(0);
    respond(node, 3, true);
    expect(sentCount()).toBe(5);
  });

  test.each([
    [false, 5],
    [true, 0],
  ])("if it is %s that a silent peer has all entries, a full one gets %i", (hasAll, count) => {
    const { node, report, sentCount } = setUp(full);
    if (hasAll) respond(node, 3, false);
    for (let tick = 0; tick <= 2 * electionTicksMax; tick++) {
      if (tick === electionTicksMax) expect(sentCount()).toBe(0);
      node.tick();
      report();
    }
    expect(sentCount()).toBe(count);
  });

  test("a follower without room is offered the newest snapshot in place of compacted entries", () => {
    const { node, report } = setUp(full);
    for (let round = 0; round < 2; round++) {
      rejections(node);
      respond(node, 3, false);
      const index = node.raft.status().appliedIndex;
      node.step({ kind: "snapshot-saved", index, short: true });
      for (let tick = 0; tick < 5 * electionTicksMax; tick++) {
        report();
        node.tick();
      }
      const read = node.effects.findLast(({ kind }) => kind === "read-snapshot-chunk");
      expect(read).toMatchObject({ to: 2, snapshotIndex: index });
    }
  });

  /** Takes a snapshot beyond the log of the full follower 2, and returns the snapshot's index. */
  function saveSnapshot(node: Driver, interval = { entries: 0, bytes: 0 }): number {
    respond(node, 3, false);
    const index = node.raft.status().appliedIndex;
    node.step({ kind: "snapshot-saved", index, short: true, interval });
    return index;
  }

  /** Lets follower 2 store `byteCount` bytes of the offered snapshot, and then drop it. */
  function dropSnapshotAfter(node: Driver, snapshotIndex: number, byteCount: number): void {
    const { term } = node.raft.status();
    const type = "install-snapshot-response";
    const chunk = { kind: "snapshot-chunk", to: 2, snapshotIndex, done: false } as const;
    node.step({ ...chunk, offset: 0, data: new Uint8Array(byteCount) });
    node.receive(2, { type, term, snapshotIndex, nextOffset: byteCount, done: false });
    node.step({ ...chunk, offset: byteCount, data: bytes("abcd") });
    node.receive(2, { type, term, snapshotIndex, nextOffset: 0, done: false });
  }

  test("observers learn of a snapshot that discards no entry from memory", () => {
    const { node } = setUp(full, { observing: true });
    saveSnapshot(node);
    rejections(node);
    const snapshotIndex = saveSnapshot(node);
    const [first, second] = observations(node.effects, "log-compacted");
    expect(second).toEqual({ ...first, snapshotIndex });
  });

  test("a needed follower gets no retained entries that may not fit on its disk", () => {
    const { node, report, sentCount } = setUp(full);
    dropSnapshotAfter(node, saveSnapshot(node), 4);
    respond(node, 3, true);
    report();
    expect([node.raft.status().progress[0]!.state, sentCount()]).toEqual(["snapshot", 0]);
  });

  test.each([
    [5, "snapshot", 2],
    [6, "replicate", 5],
  ])(
    "a needed follower that lacks 3 of 5 retained bytes and stored %i is in state %s",
    (byteCount, state, count) => {
      const { node, report, sentCount } = setUp({ roomBytes: 2, diskFull: true });
      dropSnapshotAfter(node, saveSnapshot(node), byteCount);
      respond(node, 3, true);
      report({ ...full, matchIndex: node.raft.status().firstIndex + 1 });
      expect([node.raft.status().progress[0]!.state, sentCount()]).toEqual([state, count]);
    },
  );

  test("a full follower's entries stay in memory only, and are sent once the quorum needs it", () => {
    const { node, report, sentCount } = setUp(full);
    const throughIndex = saveSnapshot(node);
    expect(node.effects).toContainEqual({ kind: "compact", throughIndex });
    report();
    expect(node.raft.status().progress[0]!.state).toBe("snapshot");
    dropSnapshotAfter(node, throughIndex, 10);
    respond(node, 3, true);
    report();
    expect(sentCount()).toBe(5);
  });

  test.each([{ roomBytes: 2, diskFull: true }, { roomBytes: 2 }, {}])(
    "a follower that reports %j gets the snapshot, whose space the retained entries could take",
    (space) => {
      const { node, report, sentCount } = setUp(full);
      saveSnapshot(node);
      report(space);
      expect([node.raft.status().progress[0]!.state, sentCount()]).toEqual(["snapshot", 0]);
    },
  );

  test("a follower gets the snapshot in place of entries that were retained for another one", () => {
    const node = new Driver(optionsFor(1, { initialConfiguration: voters(1, 2, 3, 4, 5) }));
    const { term, lastIndex: matchIndex } = node.lead(2, 3).raft.status();
    const report = (from: NodeId, space: object) =>
      node.receive(from, appendResponse(term, { matchIndex, ...space }));
    for (const peer of [3, 4]) respond(node, peer, false);
    report(2, full);
    report(5, { roomBytes: 0 });
    rejections(node);
    respond(node, 4, false);
    saveSnapshot(node);
    report(5, { roomBytes: 2 });
    const { firstIndex, progress } = node.raft.status();
    expect([firstIndex, progress[3]!.state]).toEqual([matchIndex + 1, "snapshot"]);
  });

  test.each([
    ["has refused", 0, "replicate"],
    ["is accepting", 10, "snapshot"],
  ])("a needed follower that %s the snapshot at offset %i is in state %s", (_, offset, state) => {
    const { node, report } = setUp(full);
    const snapshotIndex = saveSnapshot(node);
    dropSnapshotAfter(node, snapshotIndex, 10);
    const data = new Uint8Array(10);
    node.step({ kind: "snapshot-chunk", to: 2, snapshotIndex, offset: 0, data, done: false });
    const { term } = node.raft.status();
    const type = "install-snapshot-response";
    node.receive(2, { type, term, snapshotIndex, nextOffset: offset, done: false });
    respond(node, 3, true);
    report();
    expect(node.raft.status().progress[0]!.state).toBe(state);
  });

  test("a needed follower that lost an append before the snapshot offer gets its entries", () => {
    const { node, report } = setUp({ roomBytes: 2, diskFull: true });
    dropSnapshotAfter(node, saveSnapshot(node), 10);
    const { term, progress } = node.raft.status();
    const { matchIndex: hintIndex, nextIndex } = progress[0]!;
    const rejection = { success: false, rejectedIndex: nextIndex - 1, hintIndex, hintTerm: term };
    const reject = () => report({ ...full, ...rejection, matchIndex: 0 });
    expect(reject()).toEqual([]);
    respond(node, 3, true);
    const appends = messages(reject(), "append-entries");
    expect(appends).toMatchObject([{ prevLogIndex: hintIndex, entries: { length: 5 } }]);
  });

  test.each([
    [{ entries: 20, bytes: 20 }, true],
    [{ entries: 10, bytes: 20 }, false],
    [{ entries: 20, bytes: 10 }, false],
  ])("with the interval %j, early snapshots retain 106 entries: %s", (interval, isRetained) => {
    const { node } = setUp(full);
    for (let count = 0; count < 100; count++) rejections(node);
    saveSnapshot(node, interval);
    rejections(node);
    saveSnapshot(node, interval);
    const { firstIndex, progress } = node.raft.status();
    expect(firstIndex === progress[0]!.matchIndex + 1).toBe(isRetained);
  });
});

describe("incoming snapshots", () => {
  const configuration = voters(1, 2, 3);
  const snapshot = { index: 9, term: 1, configuration, configurationIndex: 0 };

  /** Creates a node that is not a voter, so that it never campaigns. */
  function follower(auto = true): Driver {
    return new Driver(optionsFor(2, { initialConfiguration: voters(1, 3) }), auto);
  }

  function chunk(node: Driver, offset: number, done = false) {
    const data = bytes("abcd");
    return node.receive(1, { type: "install-snapshot", term: 1, snapshot, offset, data, done });
  }

  const kinds = (effects: readonly { kind: string }[]) => effects.map(({ kind }) => kind);

  test("an incomplete snapshot is dropped only after its sender has been silent for the timeout", () => {
    const node = follower();
    chunk(node, 0);
    expect(kinds(node.tick(10 * electionTicksMax - 1))).not.toContain("drop-snapshot");
    chunk(node, 4);
    expect(kinds(node.tick(10 * electionTicksMax - 1))).not.toContain("drop-snapshot");
    expect(kinds(node.tick())).toContain("drop-snapshot");
    expect(kinds(node.tick(100))).not.toContain("drop-snapshot");
    // If the leader resumes with a later chunk, the follower requests the snapshot from offset 0.
    const responses = messages(chunk(node, 8), "install-snapshot-response");
    expect(responses).toMatchObject([{ nextOffset: 0, done: false }]);
  });

  test("an incomplete snapshot is not dropped while the write of a chunk is pending", () => {
    const node = follower(false);
    chunk(node, 0);
    expect(kinds(node.tick(20 * electionTicksMax))).not.toContain("drop-snapshot");
    node.persist();
    expect(kinds(node.tick())).toContain("drop-snapshot");
  });

  test("a snapshot dropped for lack of space is not acknowledged and not restarted immediately", () => {
    const node = follower(false);
    chunk(node, 0);
    node.step({ kind: "snapshot-dropped" });
    expect(messages(node.persist(), "install-snapshot-response")).toEqual([]);
    expect(kinds(chunk(node, 0))).not.toContain("persist-snapshot-chunk");
    // A snapshot that consists of a single chunk may still fit on the disk, so it is accepted.
    expect(kinds(chunk(node, 0, true))).toContain("persist-snapshot-chunk");
    const other = follower();
    other.step({ kind: "snapshot-dropped" });
    other.tick(10 * electionTicksMax);
    expect(kinds(chunk(other, 0))).toContain("persist-snapshot-chunk");
  });
});

test("shortOfSpace is false on a follower even if its disk is full", () => {
  const node = new Driver(optionsFor(2));
  node.step({ kind: "disk-space", full: true });
  expect(node.raft.shortOfSpace()).toBe(false);
});
