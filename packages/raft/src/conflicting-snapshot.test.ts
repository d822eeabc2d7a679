/** Tests a snapshot that replaces the longer, conflicting log of a deposed leader (section 7). */
import { expect, test } from "vitest";
import { command, leader, messages, only, voters, type Driver } from "../test/driver.ts";
import { chunk, metadata } from "../test/snapshots.ts";
import { append, requestVote } from "./testing/messages.ts";

const SNAPSHOT = metadata(4, 5, { configuration: voters(1, 2, 3, 4), configurationIndex: 3 });

/** Returns the leader of term 1, whose entries 2 to 7 are neither committed nor durable. */
function isolatedLeader(): Driver {
  const node = leader();
  node.auto = false;
  node.propose("a", "b", "c", "d");
  node.step({ kind: "change-configuration", id: 9, change: { kind: "remove", nodeId: 3 } });
  node.propose("e");
  expect(node.raft.status()).toMatchObject({
    durableIndex: 1,
    configurationIndex: 6,
    lastIndex: 7,
  });
  return node;
}

/** Returns that leader while it writes the snapshot, with its own entries durable. */
function installingNode(): Driver {
  const node = isolatedLeader();
  node.receive(2, append(5, [0, 0]));
  node.persist();
  node.receive(2, chunk(SNAPSHOT, 0, 10));
  return node;
}

test("a snapshot discards the entries and the membership change after its index", () => {
  const node = installingNode();
  expect(node.raft.status()).toMatchObject({
    lastIndex: 4,
    lastTerm: 5,
    commitIndex: 4,
    configurationIndex: 3,
    configuration: { voters: [1, 2, 3, 4] },
  });
  expect(only(node.persist(), "restore")).toEqual([{ kind: "restore", snapshot: SNAPSHOT }]);
});

test("the durable entries of the discarded log acknowledge nothing", () => {
  const responses = messages(
    installingNode().receive(2, append(5, [4, 5])),
    "append-entries-response",
  );
  expect(responses).toMatchObject([{ success: true, matchIndex: 0 }]);
});

test("pending writes of the discarded log make nothing durable when they complete", () => {
  const node = isolatedLeader();
  node.receive(2, chunk(SNAPSHOT, 0, 10));
  // The snapshot follows three writes of entries and that of the new term.
  for (let count = 0; count < 4; count += 1) {
    expect(messages(node.persistOne(), "install-snapshot-response")).toEqual([]);
    expect(node.raft.status().durableIndex).toBe(0);
  }
  expect(messages(node.persistOne(), "install-snapshot-response")).toMatchObject([{ done: true }]);
  expect(node.raft.status().durableIndex).toBe(4);
});

test("an entry at a discarded index is written again, and is acknowledged after the snapshot", () => {
  const node = installingNode();
  const effects = node.receive(2, append(5, [4, 5], [command(5, 5)]));
  expect(only(effects, "persist")).toMatchObject([{ entries: [command(5, 5)] }]);
  expect(messages(node.persistOne(), "append-entries-response")).toEqual([]);
  expect(messages(node.persistOne(), "append-entries-response")).toMatchObject([{ matchIndex: 5 }]);
});

test.each([
  { log: "the discarded log", last: [7, 1], voteGranted: false },
  { log: "the snapshot", last: [4, 5], voteGranted: true },
] as const)(
  "a candidate whose log ends like $log gets a vote: $voteGranted",
  ({ last, voteGranted }) => {
    const node = installingNode();
    node.receive(3, requestVote(6, last, { leadershipTransfer: true }));
    expect(messages(node.persist(), "request-vote-response")).toMatchObject([{ voteGranted }]);
  },
);

test("a delayed copy of the snapshot changes nothing after a later compaction", () => {
  const node = installingNode();
  node.auto = true;
  node.persist();
  node.receive(2, append(5, [4, 5], [command(5, 5), command(6, 5)], { leaderCommit: 6 }));
  node.step({ kind: "snapshot-saved", index: 6 });
  const effects = node.receive(2, chunk(SNAPSHOT, 0, 10));
  expect(only(effects, "persist-snapshot-chunk")).toEqual([]);
  expect(messages(effects, "install-snapshot-response")).toMatchObject([{ done: true }]);
  expect(node.raft.status()).toMatchObject({ firstIndex: 7, lastIndex: 6, snapshotIndex: 6 });
});
