/** Tests of how a node learns that it was removed while it was unreachable (removal.ts). */
import { describe, expect, test } from "vitest";
import {
  configurationEntry,
  directories,
  registeredConfiguration,
  member,
  receive,
} from "../test/directories.ts";
import { Driver, command, optionsFor, recovered, voters } from "../test/driver.ts";
import type { Configuration, Message, RaftOptions, Sender } from "./index.ts";
import { append, requestVote } from "./testing/messages.ts";

const without3: Configuration = {
  ...voters(1, 2),
  addresses: { 3: "" },
  identities: { clusterId: 101, directories: { 1: 101, 2: 102 } },
};

/** Creates node 1 with a log that ends with `configuration` at index 4. */
function nodeWithConfiguration(configuration: Configuration, commitIndex = 4): Driver {
  const node = member(1);
  const entries = [...node.raft.entries(1, 3), configurationEntry(4, 1, configuration)];
  const state = recovered(1, entries, { commitIndex });
  return new Driver(optionsFor(1, { directoryId: 101, recovered: state }));
}

/** Delivers `message` to `node` and returns the messages that it sends back to `from`. */
function responsesOf(node: Driver, from: number, message: Message, sender: Partial<Sender>) {
  return receive(node, from, message, sender).flatMap((effect) =>
    effect.kind === "send" && effect.to === from ? [effect.message] : [],
  );
}

const senderThree = { directoryId: 103, clusterId: 101, targetDirectoryId: 101 };
const removalNotice = { type: "request-vote-response", voteGranted: false, removed: true };

describe("a vote request from a removed node", () => {
  test.each([true, false])(
    "a voter responds to a removed candidate with a removal notice and keeps its term (preVote: %s)",
    (preVote) => {
      const node = nodeWithConfiguration(without3);
      const responses = responsesOf(node, 3, requestVote(9, [9, 9], { preVote }), senderThree);
      expect(responses).toEqual([{ ...removalNotice, term: 1, preVote }]);
      expect(node.raft.basicStatus()).toMatchObject({ term: 1, votedFor: null });
    },
  );

  test("a removed candidate without a cluster id gets a removal notice if it knows the voter's directory id", () => {
    const request = requestVote(9, [9, 9]);
    const sender = { ...senderThree, clusterId: 0 };
    expect(responsesOf(nodeWithConfiguration(without3), 3, request, sender)).toMatchObject([
      removalNotice,
    ]);
  });

  test.each<[string, Driver, number, Partial<Sender>]>([
    [
      "if the removal is not known to be committed",
      nodeWithConfiguration(without3, 3),
      3,
      senderThree,
    ],
    ["if the candidate has not been added yet", nodeWithConfiguration(without3), 4, senderThree],
    [
      "if the candidate belongs to another cluster",
      nodeWithConfiguration(without3),
      3,
      { ...senderThree, clusterId: 7, targetDirectoryId: 0 },
    ],
    [
      "if only the initial configuration omits the candidate",
      new Driver(optionsFor(1, { directoryId: 101, initialConfiguration: without3 })),
      3,
      senderThree,
    ],
    ["if the candidate is a member", member(1), 3, senderThree],
  ])("a voter sends no removal notice %s", (_, node, from, sender) => {
    const responses = responsesOf(node, from, requestVote(9, [9, 9], { preVote: true }), sender);
    expect(responses).not.toContainEqual(expect.objectContaining({ removed: true }));
  });
});

test("a voter ignores the term of a non-member whose log is behind its own", () => {
  const node = member(1);
  expect(responsesOf(node, 4, requestVote(9, [1, 1]), {})).toEqual([]);
  expect(node.raft.basicStatus().term).toBe(1);
});

describe("receiving a removal notice", () => {
  const notice = { ...removalNotice, term: 5, preVote: false } as Message;
  const candidate = (overrides: Partial<RaftOptions> = {}): Driver => {
    const node = member(3, overrides);
    node.step({ kind: "campaign" });
    return node;
  };

  test("a node that receives a removal notice excludes itself and stops sending messages", () => {
    const node = candidate();
    const effects = receive(node, 1, notice, { clusterId: 101 });
    expect(effects).toContainEqual({ kind: "excluded", exclusion: "removed" });
    expect(node.raft.status()).toMatchObject({ role: "follower", exclusion: "removed" });
    node.sent();
    node.tick(100);
    expect(node.sent()).toEqual([]);
  });

  test("a removal notice with a different cluster id excludes the node with the reason superseded", () => {
    const node = candidate();
    receive(node, 1, notice, { clusterId: 555 });
    expect(node.raft.status().exclusion).toBe("superseded");
  });

  test("a node with only an uncommitted cluster id is excluded as removed, not superseded", () => {
    const other = { ...registeredConfiguration, identities: { clusterId: 103, directories } };
    const state = recovered(1, [command(1, 1), configurationEntry(2, 1, other)]);
    const node = candidate({ recovered: state });
    receive(node, 1, notice, { clusterId: 101 });
    expect(node.raft.status().exclusion).toBe("removed");
  });

  test("a removal notice without a cluster id excludes the node with the reason removed", () => {
    const node = candidate();
    receive(node, 1, notice, { clusterId: 0 });
    expect(node.raft.status().exclusion).toBe("removed");
  });

  test("a node ignores a removal notice from a member with an unexpected data directory id", () => {
    const node = candidate();
    receive(node, 1, notice, { directoryId: 999, clusterId: 101 });
    expect(node.raft.status().exclusion).toBeUndefined();
  });

  test("a learner without a leader sends pre-vote requests and so learns of its removal", () => {
    const configuration = { ...registeredConfiguration, voters: [1, 2], learners: [3] };
    const recoveredState = recovered(1, [configurationEntry(1, 1, configuration)], {
      commitIndex: 1,
    });
    const node = new Driver(optionsFor(3, { directoryId: 103, recovered: recoveredState }));
    node.tick(20);
    const request = { type: "request-vote", preVote: true };
    expect(node.sent()).toMatchObject([1, 2].map((to) => ({ to, message: request })));
    expect(node.raft.status()).toMatchObject({ role: "learner", term: 1 });
    receive(node, 1, { ...notice, preVote: true } as Message, { clusterId: 101 });
    expect(node.raft.status().exclusion).toBe("removed");
  });
});

describe("a cluster that was recovered from one node", () => {
  const alone: Configuration = {
    ...voters(1),
    addresses: { 3: "" },
    identities: { clusterId: 555, directories: { 1: 101 } },
  };
  const heartbeat = append(9, [7, 8]);

  test("after disaster recovery, a node responds to a leader of its old cluster with a removal notice", () => {
    const node = nodeWithConfiguration(alone).lead();
    expect(responsesOf(node, 3, heartbeat, senderThree)).toMatchObject([removalNotice]);
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 2 });
  });

  test("after disaster recovery, a node ignores an old leader that has no cluster id or a different one", () => {
    const grown = { ...alone, voters: [1, 4], addresses: { 4: "" } };
    const node = nodeWithConfiguration(grown);
    expect(responsesOf(node, 3, heartbeat, { clusterId: 0 })).toEqual([]);
    receive(node, 3, heartbeat, { clusterId: 7 });
    expect(node.raft.status()).toMatchObject({ term: 1, leaderId: null });
    expect(node.raft.status().exclusion).toBeUndefined();
  });
});
