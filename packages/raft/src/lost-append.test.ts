/** Tests that a peer recovers from a lost append after the log has been compacted. */
import { expect, test } from "vitest";
import { createRandom } from "../test/random.ts";
import { createRaft, type Effect, type Input } from "./index.ts";
import { appendResponse, vote } from "./testing/messages.ts";

/**
 * Creates a leader whose writes and applies complete immediately, and returns its step function.
 */
function createLeader(): (input: Input) => Effect[] {
  const raft = createRaft({
    id: 1,
    incarnation: 1,
    initialConfiguration: { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} },
    recovered: {
      hardState: { term: 0, votedFor: null, commitIndex: 0 },
      snapshot: null,
      entries: [],
    },
    random: createRandom(1),
    electionTicksMin: 10,
    electionTicksMax: 20,
    heartbeatTicks: 1,
    preVote: false,
    checkQuorum: true,
    leaseReads: false,
    priority: 0,
    entriesPerAppendMax: 10,
    bytesPerAppendMax: 1000,
    inflightAppendsMax: 1,
    inflightBytesMax: 1000,
    uncommittedBytesMax: 1000,
    snapshotChunkBytes: 1000,
    trailingEntries: 0,
    observing: false,
  });
  const step = (input: Input): Effect[] => {
    const decided = raft.step(input);
    const effects = [...decided];
    for (const effect of decided) {
      if (effect.kind === "persist") {
        effects.push(...step({ kind: "persisted", ticket: effect.ticket }));
      } else if (effect.kind === "apply") {
        effects.push(...step({ kind: "applied", index: effect.entries.at(-1)!.index }));
      }
    }
    return effects;
  };
  step({ kind: "campaign" });
  step({ kind: "message", from: 2, message: vote(1, true) });
  return step;
}

const acknowledged = (matchIndex: number) => appendResponse(1, { matchIndex });

test("§7 a peer whose append was lost receives the snapshot that replaced the entries", () => {
  const step = createLeader();
  // Both peers have the no-op at index 1. The next append to node 3 fills its window and is lost.
  step({ kind: "message", from: 2, message: acknowledged(1) });
  step({ kind: "message", from: 3, message: acknowledged(1) });
  for (let id = 1; id <= 3; id += 1) {
    step({ kind: "propose", proposals: [{ id, data: new Uint8Array(1) }] });
    step({ kind: "message", from: 2, message: acknowledged(1 + id) });
  }
  step({ kind: "snapshot-saved", index: 4 });
  // Node 3's next heartbeat response shows that it is alive and has no entries after index 1.
  step({ kind: "tick" });
  const effects = step({ kind: "message", from: 3, message: acknowledged(0) });
  expect(effects.filter(({ kind }) => kind === "read-snapshot-chunk")).toMatchObject([
    { to: 3, snapshotIndex: 4, offset: 0 },
  ]);
});
