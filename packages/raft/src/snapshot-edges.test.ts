/**
 * Edge cases of InstallSnapshot (section 7): late, duplicate and unexpected chunks and responses.
 */
import { describe, expect, test } from "vitest";
import {
  Driver,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import { ONE_CHUNK_AT_FIRST } from "../test/snapshots.ts";
import type { Effect, Message, RaftOptions, SnapshotMetadata } from "./index.ts";
import { appendResponse } from "./testing/messages.ts";

const SNAPSHOT: SnapshotMetadata = {
  index: 5,
  term: 1,
  configuration: voters(1, 2, 3),
  configurationIndex: 0,
};

/**
 * Creates the leader of term 2 with a log that starts after its snapshot. Node 2 is fully caught
 * up.
 */
function leader(overrides: Partial<RaftOptions> = {}): Driver {
  const log = recovered(1, [], { snapshot: SNAPSHOT });
  const node = new Driver(optionsFor(1, { recovered: log, ...overrides })).lead(2);
  node.acknowledge(2, 6);
  return node;
}

/** A rejection from node 3, which has none of the entries that the leader assumed. */
const rejection = (rejectedIndex = 5) => appendResponse(2, { success: false, rejectedIndex });

const reads = (effects: readonly Effect[]) => only(effects, "read-snapshot-chunk");
const chunk = { kind: "snapshot-chunk", to: 3, snapshotIndex: 5, offset: 0 } as const;
const data = new Uint8Array(4);
const response = (nextOffset: number, done = false, snapshotIndex = 5): Message => ({
  type: "install-snapshot-response",
  term: 2,
  snapshotIndex,
  nextOffset,
  done,
});

describe("the leader's side", () => {
  test("the leader does not read a snapshot from storage for a peer until the peer's first response", () => {
    const node = leader({ electionTicksMin: 4, electionTicksMax: 1000 });
    // Node 3's rejection was lost, so its nextIndex is still at the start of the leader's log.
    for (let tick = 0; tick < 20; tick++) {
      node.acknowledge(2, 6);
      node.tick();
    }
    node.step({ kind: "applied", index: 6 });
    node.step({ kind: "snapshot-saved", index: 6 });
    expect(reads(node.propose("a"))).toEqual([]);
    expect(reads(node.tick(4))).toEqual([]);
    expect(reads(node.receive(3, rejection()))).toMatchObject([
      { to: 3, snapshotIndex: 6, offset: 0, bytesMax: 4 },
    ]);
  });

  test("the leader does not read a snapshot from storage for a disconnected, inactive peer until the peer responds", () => {
    const node = leader();
    node.acknowledge(3, 6);
    for (let tick = 0; tick < 10; tick++) {
      node.acknowledge(2, 6);
      node.tick();
    }
    node.propose("a", "b");
    node.acknowledge(2, 8);
    node.step({ kind: "snapshot-saved", index: 8 });
    expect(node.raft.status().firstIndex).toBe(9);
    expect(reads(node.step({ kind: "unreachable", nodeId: 3 }))).toEqual([]);
    expect(reads(node.tick(2))).toEqual([]);
    expect(reads(node.acknowledge(3, 6))).toMatchObject([{ to: 3, snapshotIndex: 8 }]);
  });

  test("the leader does not send a chunk that it did not request from storage", () => {
    const node = leader();
    expect(reads(node.receive(3, rejection()))).toHaveLength(1);
    const unexpected = [
      { ...chunk, to: 9 },
      { ...chunk, to: 2 },
      { ...chunk, offset: 4 },
      { ...chunk, snapshotIndex: 4 },
    ];
    for (const input of unexpected) expect(node.step({ ...input, data, done: false })).toEqual([]);
    expect(messages(node.step({ ...chunk, data, done: false }), "install-snapshot")).toHaveLength(
      1,
    );
    // A duplicate chunk is ignored, because the leader now waits for the peer's response.
    expect(node.step({ ...chunk, data, done: false })).toEqual([]);
  });

  test("the leader ignores a response about another snapshot or from another node", () => {
    const node = leader(ONE_CHUNK_AT_FIRST);
    node.receive(3, rejection());
    node.step({ ...chunk, data, done: false });
    expect(reads(node.receive(3, response(4, false, 4)))).toEqual([]);
    expect(reads(node.receive(9, response(4)))).toEqual([]);
    expect(reads(node.receive(2, response(4)))).toEqual([]);
    expect(reads(node.receive(3, response(4)))).toMatchObject([{ offset: 4 }]);
    // While storage is reading a chunk, a duplicate or reordered response triggers no further read.
    expect(reads(node.receive(3, response(4)))).toEqual([]);
    expect(reads(node.receive(3, response(0)))).toEqual([]);
  });

  test("delayed append responses do not interrupt a snapshot transfer", () => {
    const node = leader();
    node.receive(3, rejection());
    node.step({ ...chunk, data, done: false });
    node.receive(3, response(4));
    const state = () => node.raft.status().progress.find(({ nodeId }) => nodeId === 3)?.state;
    expect(reads(node.receive(3, rejection()))).toEqual([]);
    expect(reads(node.acknowledge(3, 0))).toEqual([]);
    expect(state()).toBe("snapshot");
    // An acknowledgment that reaches the snapshot's index ends the snapshot transfer.
    node.acknowledge(3, 5);
    expect(state()).toBe("replicate");
  });

  test("the leader resumes appends after the snapshot once the follower has installed it", () => {
    const node = leader({ observing: true });
    node.receive(3, rejection());
    const sent = node.step({ ...chunk, data, done: true });
    expect(observations(sent, "snapshot-transfer")).toEqual([
      {
        kind: "snapshot-transfer",
        direction: "sending",
        peerId: 3,
        snapshotIndex: 5,
        offset: 4,
        done: false,
      },
    ]);
    const effects = node.receive(3, response(4, true));
    expect(observations(effects, "snapshot-transfer")).toMatchObject([
      { direction: "sending", peerId: 3, snapshotIndex: 5, offset: 4, done: true },
    ]);
    const peer = node.raft.status().progress.find(({ nodeId }) => nodeId === 3);
    expect(peer).toMatchObject({ state: "probe", matchIndex: 5, nextIndex: 6 });
    expect(messages(effects, "append-entries")).toMatchObject([{ prevLogIndex: 5 }]);
  });
});

describe("pipelining", () => {
  /**
   * Starts a snapshot transfer of `size` bytes to node 3. The returned `respond` and `wait` return
   * the offsets of the chunks that the leader sends as a result.
   */
  function transferOf(size: number, overrides: Partial<RaftOptions> = {}, firstOffsets = [0]) {
    const defaults = { inflightAppendsMax: 4, electionTicksMax: 1000, ...ONE_CHUNK_AT_FIRST };
    const node = leader({ ...defaults, ...overrides });
    const serveReads = (effects: readonly Effect[]): number[] => [
      ...messages(effects, "install-snapshot").map(({ offset }) => offset),
      ...reads(effects).flatMap(({ offset }) =>
        serveReads(node.step({ ...chunk, offset, data, done: offset + 4 === size })),
      ),
    ];
    expect(serveReads(node.receive(3, rejection()))).toEqual(firstOffsets);
    return {
      respond: (offset: number) => serveReads(node.receive(3, response(offset))),
      wait: (ticks: number) =>
        Array.from({ length: ticks }).flatMap(() => {
          node.acknowledge(2, 6);
          node.acknowledge(3, 0);
          return serveReads(node.tick());
        }),
    };
  }

  test("a snapshot transfer starts with as many chunks as fit into one append", () => {
    const { respond } = transferOf(400, { bytesPerAppendMax: 11 }, [0, 4]);
    expect(respond(4)).toEqual([8, 12]);
  });

  test.each([
    [{ bytesPerAppendMax: 1 }, [0], [4, 8]],
    [{ bytesPerAppendMax: 400, inflightAppendsMax: 3 }, [0, 4, 8], [12]],
    [{ bytesPerAppendMax: 400, inflightAppendsMax: 256 }, [0, 4, 8, 12], [16, 20]],
  ])("the first snapshot window has one to four chunks with %o", (overrides, first, next) => {
    expect(transferOf(400, overrides, first).respond(4)).toEqual(next);
  });

  test("each chunk of the first window extends its timeout, after which one chunk is resent", () => {
    const { wait } = transferOf(400, { bytesPerAppendMax: 12, electionTicksMin: 10 }, [0, 4, 8]);
    expect(wait(29)).toEqual([]);
    expect(wait(3)).toEqual([0]);
  });

  test("the snapshot window grows by one chunk per acknowledgment, up to inflightAppendsMax", () => {
    const { respond } = transferOf(400);
    expect([4, 8, 12, 16].map(respond)).toEqual([[4, 8], [12, 16], [20, 24], [28]]);
  });

  test("the snapshot chunks in flight stay within inflightBytesMax", () => {
    const { respond } = transferOf(400, { inflightBytesMax: 8 });
    expect([4, 8, 12].map(respond)).toEqual([[4, 8], [12], [16]]);
  });

  test("the leader sends the last snapshot chunk only after all others are acknowledged", () => {
    const { respond } = transferOf(20);
    expect([4, 8, 12, 16].map(respond)).toEqual([[4, 8], [12], [], [16]]);
  });

  test("a reordered response is ignored, and a restarted peer gets the snapshot from the start", () => {
    const { respond } = transferOf(400);
    expect([4, 12, 8, 0].map(respond)).toEqual([[4, 8], [12, 16, 20], [], [0]]);
  });

  test("after a timeout the leader resends from the first unacknowledged chunk, with half the window", () => {
    const { respond, wait } = transferOf(400, { electionTicksMin: 10 });
    respond(4);
    expect(wait(12)).toEqual([4]);
    expect([8, 12, 16].map(respond)).toEqual([[8, 12], [16], [20]]);
  });

  test("32 snapshot chunks may be in flight, and a round trip of late responses halves that", () => {
    const { respond, wait } = transferOf(4000, { inflightAppendsMax: 256, electionTicksMin: 10 });
    const respondAll = (offsets: number[]) => offsets.flatMap((offset) => respond(offset + 4));
    let inflight = [0];
    for (let roundTrip = 0; roundTrip < 6; roundTrip += 1) inflight = respondAll(inflight);
    expect(inflight).toHaveLength(32);
    const prompt = [...wait(6), ...respondAll(inflight.splice(0, 2)), ...wait(6)];
    expect([...prompt, ...respondAll(inflight)]).toHaveLength(17);
  });

  test("the snapshot window shrinks when a round trip takes an election timeout", () => {
    const { respond, wait } = transferOf(400, { electionTicksMin: 10 });
    const afterDelay = (offset: number) => [...wait(8), ...respond(offset)];
    expect([4, 8, 12].map(afterDelay)).toEqual([[4, 8], [12, 16], []]);
  });
});

describe("the follower's side", () => {
  const install = (offset: number, done: boolean, snapshot = SNAPSHOT): Message => ({
    type: "install-snapshot",
    term: 2,
    snapshot,
    offset,
    data,
    done,
  });

  test("a follower responds with done and writes nothing if the snapshot is already committed", () => {
    const log = recovered(2, [], { snapshot: SNAPSHOT });
    const node = new Driver(optionsFor(2, { recovered: log }));
    const effects = node.receive(1, install(0, true));
    expect(only(effects, "persist-snapshot-chunk")).toEqual([]);
    expect(messages(effects, "install-snapshot-response")).toMatchObject([
      { snapshotIndex: 5, done: true },
    ]);
    expect(node.raft.status().commitIndex).toBe(5);
  });

  test("a follower requests offset 0 if the first chunk that it receives is from the middle", () => {
    const node = new Driver(optionsFor(2, { observing: true }));
    const effects = node.receive(1, install(4, false));
    expect(only(effects, "persist-snapshot-chunk")).toEqual([]);
    expect(messages(effects, "install-snapshot-response")).toMatchObject([
      { nextOffset: 0, done: false },
    ]);
    const observed = observations(node.receive(1, install(0, false)), "snapshot-transfer");
    expect(observed).toMatchObject([{ direction: "receiving", peerId: 1, offset: 4, done: false }]);
  });

  test("a late chunk of another snapshot does not disturb the incoming snapshot", () => {
    const node = new Driver(optionsFor(2));
    const newer = { ...SNAPSHOT, index: 9 };
    node.receive(1, install(0, false, newer));
    const late = node.receive(1, install(4, false));
    expect(messages(late, "install-snapshot-response")).toMatchObject([
      { snapshotIndex: 5, nextOffset: 0, done: false },
    ]);
    const next = node.receive(1, install(4, false, newer));
    expect(only(next, "persist-snapshot-chunk")).toMatchObject([{ offset: 4 }]);
  });
});
