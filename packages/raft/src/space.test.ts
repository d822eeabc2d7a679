/** Full disks: who has room leads, and what frees space is taken all the same. */
import { describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { bytes, Driver, messages, optionsFor, voters } from "../test/driver.ts";
import type { NodeId } from "./types.ts";
import { append, appendResponse } from "./testing/messages.ts";

const electionTicksMax = 19;

/** `from` has the whole log, and a disk that is full or not. */
function answer(node: Driver, from: NodeId, diskFull: boolean): void {
  const { term, lastIndex } = node.raft.status();
  node.receive(
    from,
    appendResponse(term, { matchIndex: lastIndex, ...(diskFull && { diskFull }) }),
  );
}

/** A leader that has led for a while, with what the others say of their disks. */
function leader(fullPeers: readonly NodeId[], overrides = {}): Driver {
  const node = new Driver(optionsFor(1, overrides)).lead(2, 3);
  for (let tick = 0; tick < 2 * electionTicksMax; tick++) {
    for (const peer of [2, 3]) answer(node, peer, fullPeers.includes(peer));
    node.tick();
  }
  return node;
}

function refusals(node: Driver, freesSpace = false): string[] {
  const proposals = [{ id: 1, data: bytes("x"), freesSpace }];
  const effects = node.step({ kind: "propose", proposals });
  return effects.flatMap((effect) => (effect.kind === "proposal-refused" ? effect.reason : []));
}

describe("a full disk", () => {
  test("the leader's: it hands over to a node that has room, whatever the priorities", () => {
    const node = leader([2], { priority: 9 });
    expect(node.sentOf("timeout-now")).toEqual([]);
    node.step({ kind: "disk-space", full: true });
    node.tick(2);
    expect(node.raft.status().transferTargetId).toBe(3);
    expect(node.sentOf("timeout-now", 3).length).toBeGreaterThan(0);
  });

  test("the leader's alone: writes are to be tried again in a moment", () => {
    const node = leader([]);
    node.step({ kind: "disk-space", full: true });
    expect(refusals(node)).toEqual(["transferring"]);
  });

  test("an attempt that failed is repeated after an election timeout, not at once", () => {
    const node = leader([2]);
    node.step({ kind: "disk-space", full: true });
    const wait = (ticks: number): void => {
      for (let tick = 0; tick < ticks; tick++) {
        answer(node, 2, true);
        answer(node, 3, false);
        node.tick();
      }
    };
    wait(electionTicksMax + 2);
    expect(node.raft.status().transferTargetId).toBeNull();
    wait(electionTicksMax + 2);
    expect(node.raft.status().transferTargetId).toBe(3);
  });

  test("a majority's: only what frees space is taken, and there is still a leader", () => {
    for (const own of [true, false]) {
      const node = leader([2, 3]);
      expect(node.raft.shortOfSpace()).toBe(true);
      node.step({ kind: "disk-space", full: own });
      expect(refusals(node)).toEqual(["disk-full"]);
      expect(refusals(node, true)).toEqual([]);
      node.tick(5);
      expect(node.sentOf("timeout-now")).toEqual([]);
    }
  });

  test("a minority's changes nothing for a leader that has room", () => {
    const node = leader([2]);
    expect(node.raft.shortOfSpace()).toBe(false);
    expect(refusals(node)).toEqual([]);
  });

  test("who is silent is not counted on", () => {
    const node = leader([2]);
    for (let tick = 0; tick < electionTicksMax; tick++) {
      answer(node, 2, true);
      node.tick();
    }
    expect(refusals(node)).toEqual(["disk-full"]);
  });

  test("leadership is not handed to it, neither by priority nor on demand", () => {
    const node = leader([2]);
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(node.raft.status().transferTargetId).toBeNull();
    node.step({ kind: "transfer-leadership", to: 3 });
    expect(node.raft.status().transferTargetId).toBe(3);
  });

  test("a follower reports it with each answer, and lets others campaign first", () => {
    const node = new Driver(optionsFor(2));
    const hear = () => messages(node.receive(1, append(1, [0, 0])), "append-entries-response");
    expect(hear()[0]).not.toHaveProperty("diskFull");
    node.step({ kind: "disk-space", full: true });
    expect(hear()).toMatchObject([{ diskFull: true }]);
    node.tick(electionTicksMax);
    expect(node.raft.status().role).toBe("follower");
    node.tick(electionTicksMax);
    expect(node.raft.status().role).toBe("candidate");
  });

  test("nothing is kept behind a snapshot for others", () => {
    for (const full of [false, true]) {
      const node = leader([2, 3], { trailingEntries: 2 });
      node.step({ kind: "disk-space", full });
      for (let count = 0; count < 4; count++) refusals(node, true);
      answer(node, 2, true);
      const { appliedIndex, firstIndex } = node.raft.status();
      expect(firstIndex).toBe(1);
      node.step({ kind: "snapshot-saved", index: appliedIndex });
      expect(node.raft.status().firstIndex).toBe(full ? appliedIndex + 1 : 2);
    }
  });

  test("of all nodes: one of them is elected, and leads on", () => {
    const nodes = new Cluster({ seed: 3, voterCount: 3 });
    for (const id of [1, 2, 3]) nodes.step(id, { kind: "disk-space", full: true });
    for (let round = 0; round < 200; round++) nodes.calm();
    const first = nodes.leader!.raft.status();
    for (let round = 0; round < 400; round++) nodes.calm();
    expect(nodes.leader?.raft.status()).toMatchObject({ id: first.id, term: first.term });
  });

  test("of all but one: that one leads before long", () => {
    for (const roomy of [1, 2, 3]) {
      const nodes = new Cluster({ seed: roomy, voterCount: 3 });
      for (let round = 0; round < 100; round++) nodes.calm();
      for (const id of [1, 2, 3]) {
        if (id !== roomy) nodes.step(id, { kind: "disk-space", full: true });
      }
      for (let round = 0; round < 2 * electionTicksMax; round++) nodes.calm();
      expect(nodes.leader?.id).toBe(roomy);
    }
  });
});

describe("a leader's snapshot that comes in", () => {
  const configuration = voters(1, 2, 3);
  const snapshot = { index: 9, term: 1, configuration, configurationIndex: 0 };

  /** It has no vote, so that it never campaigns. */
  function follower(auto = true): Driver {
    return new Driver(optionsFor(2, { initialConfiguration: voters(1, 3) }), auto);
  }

  function chunk(node: Driver, offset: number, done = false) {
    const data = bytes("abcd");
    return node.receive(1, { type: "install-snapshot", term: 1, snapshot, offset, data, done });
  }

  const kinds = (effects: readonly { kind: string }[]) => effects.map(({ kind }) => kind);

  test("is removed when its sender stays silent, and not while it goes on", () => {
    const node = follower();
    chunk(node, 0);
    expect(kinds(node.tick(10 * electionTicksMax - 1))).not.toContain("drop-snapshot");
    chunk(node, 4);
    expect(kinds(node.tick(10 * electionTicksMax - 1))).not.toContain("drop-snapshot");
    expect(kinds(node.tick())).toContain("drop-snapshot");
    expect(kinds(node.tick(100))).not.toContain("drop-snapshot");
    // Who comes back with the rest is asked for all of it.
    const answers = messages(chunk(node, 8), "install-snapshot-response");
    expect(answers).toMatchObject([{ nextOffset: 0, done: false }]);
  });

  test("waits for the disk, however slow", () => {
    const node = follower(false);
    chunk(node, 0);
    expect(kinds(node.tick(20 * electionTicksMax))).not.toContain("drop-snapshot");
    node.persist();
    expect(kinds(node.tick())).toContain("drop-snapshot");
  });

  test("is not acknowledged where it had no space, and not begun again at once", () => {
    const node = follower(false);
    chunk(node, 0);
    node.step({ kind: "snapshot-dropped" });
    expect(messages(node.persist(), "install-snapshot-response")).toEqual([]);
    expect(kinds(chunk(node, 0))).not.toContain("persist-snapshot-chunk");
    // A single chunk may fit.
    expect(kinds(chunk(node, 0, true))).toContain("persist-snapshot-chunk");
    const other = follower();
    other.step({ kind: "snapshot-dropped" });
    other.tick(10 * electionTicksMax);
    expect(kinds(chunk(other, 0))).toContain("persist-snapshot-chunk");
  });
});

test("who follows is short of nothing: whether there is room is the leader's to say", () => {
  const node = new Driver(optionsFor(2));
  node.step({ kind: "disk-space", full: true });
  expect(node.raft.shortOfSpace()).toBe(false);
});
