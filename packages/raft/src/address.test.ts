/** Tests of address checks and of members that move to a new address (address.ts). */
import { describe, expect, test } from "vitest";
import { acknowledge, configurationEntry, directories } from "../test/directories.ts";
import { receive } from "../test/directories.ts";
import { Driver, command, optionsFor, recovered } from "../test/driver.ts";
import { voters } from "../test/driver.ts";
import { addressOverridesOf } from "./index.ts";
import type { Configuration, NodeId, RaftOptions } from "./index.ts";
import { append, requestVote } from "./testing/messages.ts";
import { vote } from "./testing/messages.ts";

const addresses = { 1: "one:1", 2: "two:1", 3: "three:1" };
const known: Configuration = {
  ...voters(1, 2, 3),
  addresses,
  identities: { clusterId: 101, directories },
};

/** Creates node `id` with a log that records the address of every member. */
function member(
  id: 1 | 2 | 3,
  overrides: Partial<RaftOptions> = {},
  configuration = known,
): Driver {
  const entries = [command(1, 1), configurationEntry(2, 1, configuration), command(3, 1)];
  return new Driver(
    optionsFor(id, {
      directoryId: 100 + id,
      address: configuration.addresses[id]!,
      recovered: recovered(1, entries, { commitIndex: 2 }),
      ...overrides,
    }),
  );
}

const at = (from: NodeId, address = addresses[from as 1]) => ({ address });

/**
 * Creates the leader of term 2, which has received responses only from node 3 since its election.
 */
function leaderWithout2(): Driver {
  const node = member(1, { checkQuorum: true });
  node.step({ kind: "campaign" });
  receive(node, 3, vote(2, true), at(3));
  node.tick(10);
  acknowledge(node, 3, 4, at(3));
  return node;
}

const preVoteRequest = requestVote(3, [3, 1], { preVote: true });

describe("messages from an unexpected address", () => {
  test("a candidate at an unexpected address is denied the vote and told its expected address", () => {
    const node = member(3);
    receive(node, 2, requestVote(2, [3, 1]), at(2, "trial:1"));
    expect(node.sentOf("request-vote-response", 2)).toMatchObject([{ voteGranted: false }]);
    expect(node.raft.senderTo(2)).toMatchObject({ targetAddress: "two:1", misplaced: true });
    expect(node.raft.status().misplaced).toEqual({ 2: "trial:1" });
    receive(node, 2, requestVote(2, [3, 1]), at(2));
    expect(node.sentOf("request-vote-response", 2)).toMatchObject([{ voteGranted: true }]);
    expect(node.raft.senderTo(2).misplaced).toBeUndefined();
  });

  test("a candidate gets the vote if one of its endpoints matches an endpoint of the member", () => {
    const twoEndpoints = { ...known, addresses: { ...addresses, 2: "two:1,trial:1" } };
    const node = member(3, {}, twoEndpoints);
    for (const [granted, own] of [
      [true, "trial:1"],
      [true, "else:1,two:1"],
      [true, ":1"],
      [false, "else:1"],
    ] as const) {
      receive(node, 2, requestVote(2, [3, 1]), at(2, own));
      const responses = node.sentOf("request-vote-response", 2);
      expect(responses.at(-1)).toMatchObject({ voteGranted: granted });
    }
  });

  test("votes and acknowledgements from an unexpected address are not counted", () => {
    const node = member(1);
    node.step({ kind: "campaign" });
    receive(node, 2, vote(2, true), at(2, "trial:1"));
    expect(node.raft.status().role).toBe("candidate");
    receive(node, 3, vote(2, true), at(3));
    acknowledge(node, 2, 4, at(2, "trial:1"));
    expect(node.raft.status().commitIndex).toBe(2);
  });

  test("a follower ignores a leader at an unexpected address, because copied data directories may have elected it", () => {
    const node = member(3);
    receive(node, 2, append(9, [3, 1], []), at(2, "trial:1"));
    expect(node.raft.status()).toMatchObject({ term: 1, leaderId: null });
  });

  test("until a node has a leader, its status reports the address at which its peers expect it", () => {
    const node = member(2, { address: "trial:1" });
    const refusal = { ...at(3), targetAddress: "two:1", misplaced: true };
    receive(node, 3, vote(1, false), refusal);
    expect(node.raft.status().expectedAt).toBe("two:1");
    receive(node, 1, append(1, [3, 1], []), at(1));
    expect(node.raft.status().expectedAt).toBeUndefined();
  });

  test("a candidate that runs an older version and reports no address gets the vote", () => {
    const node = member(3);
    receive(node, 2, requestVote(2, [3, 1]), {});
    expect(node.sentOf("request-vote-response", 2)).toMatchObject([{ voteGranted: true }]);
  });
});

describe("moving a member to a new address", () => {
  test("the leader commits a moved member's new address with a majority of the other voters", () => {
    const node = leaderWithout2();
    receive(node, 2, preVoteRequest, { ...at(2, "new:1"), moved: true });
    const { configuration } = node.raft.status();
    expect(configuration).toMatchObject({ votersOutgoing: [1, 3], addresses: { 2: "new:1" } });
    // The moved member's own acknowledgement does not commit the change: it may have lost state.
    acknowledge(node, 2, 5, at(2, "new:1"));
    expect(node.raft.status().commitIndex).toBe(4);
    acknowledge(node, 3, 5, at(3));
    expect(node.raft.status()).toMatchObject({
      commitIndex: 5,
      configuration: { voters: [1, 2, 3], votersOutgoing: [], addresses: { 2: "new:1" } },
    });
  });

  test("the leader does not move a member that still responds from its old address", () => {
    const node = leaderWithout2();
    acknowledge(node, 2, 3, at(2));
    receive(node, 2, preVoteRequest, { ...at(2, "copy:1"), moved: true });
    expect(node.raft.status().configuration.addresses).toEqual(addresses);
  });

  test("the leader does not restore a member's old address unless the member reports that it has moved", () => {
    const node = leaderWithout2();
    receive(node, 2, preVoteRequest, at(2, "old:1"));
    expect(node.raft.status().configuration.addresses).toEqual(addresses);
    expect(member(2).raft.senderTo(1).moved).toBeUndefined();
    expect(member(2, { address: "new:1" }).raft.senderTo(1).moved).toBe(true);
  });

  test("the leader does not move a member while a majority of the other voters is inactive", () => {
    const node = leaderWithout2();
    node.tick(10);
    receive(node, 2, preVoteRequest, { ...at(2, "new:1"), moved: true });
    expect(node.raft.status().configuration.addresses).toEqual(addresses);
  });

  test("a node that missed the leader's move learns the new address from a vote rejection", () => {
    const node = member(3, { preVote: true });
    receive(node, 2, append(2, [3, 1], []), at(2, "new:1"));
    node.timeOut();
    const refusal = { type: "request-vote-response", term: 2, preVote: true } as const;
    const leader = { leaderId: 2, leaderAddress: "new:1" };
    receive(node, 1, { ...refusal, voteGranted: false, ...leader }, at(1));
    expect(node.raft.addressOf(2)).toBe("new:1");
    receive(node, 2, append(2, [3, 1], []), at(2, "new:1"));
    expect(node.raft.status().leaderId).toBe(2);
  });

  test("a node that is catching up keeps following its leader even after replaying the leader's old address from the log", () => {
    const joining = { ...voters(), addresses: {} };
    const node = new Driver(
      optionsFor(4, { directoryId: 104, address: "four:1", initialConfiguration: joining }),
    );
    const from1 = { address: "new:1" };
    const configuration = { ...known, learners: [4], addresses: { ...addresses, 4: "four:1" } };
    receive(node, 1, append(2, [0, 0], [configurationEntry(1, 1, configuration)]), from1);
    receive(node, 1, append(2, [1, 1], [command(2, 1)]), from1);
    expect(node.raft.status()).toMatchObject({ leaderId: 1, lastIndex: 2 });
  });

  test("a request to change a member's address is accepted unless it targets the leader or the address is in use", () => {
    const node = leaderWithout2();
    const move = (nodeId: NodeId, address: string) =>
      node.step({ kind: "change-configuration", id: 1, change: { kind: "move", nodeId, address } });
    const refused = { kind: "proposal-refused", reason: "invalid" };
    expect(move(1, "new:1")).toContainEqual(expect.objectContaining(refused));
    expect(move(2, "three:1")).toContainEqual(expect.objectContaining(refused));
    expect(move(2, "new:1")).toContainEqual(expect.objectContaining({ kind: "proposal-accepted" }));
    expect(node.raft.addressOf(2)).toBe("new:1");
  });
});

test("the leader can add an endpoint to its own address without a joint configuration", () => {
  const node = leaderWithout2();
  const change = { kind: "move", nodeId: 1, address: "new:1,one:1" } as const;
  node.step({ kind: "change-configuration", id: 1, change });
  expect(node.raft.status().configuration).toMatchObject({
    voters: [1, 2, 3],
    votersOutgoing: [],
    addresses: { ...addresses, 1: "new:1,one:1" },
  });
});

describe("address overrides from the operator", () => {
  const file = { 1: "a:1", 2: "b:1", 3: "c:1" };

  test("members that all moved together elect a leader, which replicates the new addresses", () => {
    const node = member(1, { address: "a:1", namedAddresses: file });
    node.step({ kind: "campaign" });
    const from3 = { address: "c:1", targetAddress: "a:1" };
    receive(node, 3, vote(2, true), from3);
    expect(node.raft.status().role).toBe("leader");
    for (const index of [4, 5, 6]) acknowledge(node, 3, index, from3);
    expect(node.raft.status().configuration).toMatchObject({
      votersOutgoing: [],
      addresses: { 1: "a:1", 2: "two:1", 3: "c:1" },
    });
  });

  test("the only voter writes its new address to the log without waiting for a peer", () => {
    const alone = { ...known, ...voters(1), addresses: { 1: "one:1" } };
    const node = member(1, { address: "a:1", namedAddresses: { 1: "a:1" } }, alone);
    node.step({ kind: "campaign" });
    expect(node.raft.status().configuration.addresses).toEqual({ 1: "a:1" });
  });

  test("an address override is suspended when the member sends a message from the address recorded in the log", () => {
    const node = member(1, { namedAddresses: { 2: "b:1" } });
    expect(node.raft.addressOf(2)).toBe("b:1");
    receive(node, 2, preVoteRequest, at(2));
    expect(node.raft.addressOf(2)).toBe("two:1");
  });

  test("an address in the configuration file stops overriding the log once the log has confirmed that address", () => {
    const overridesOf = (file: Configuration["addresses"], settled: NodeId[] = []) => {
      const entries = [configurationEntry(1, 1, known)];
      return addressOverridesOf(file, recovered(1, entries, { commitIndex: 1 }), settled);
    };
    const file = { 1: "one:1", 2: "new:1", 4: "four:1" };
    const addressHints = { 4: "four:1" };
    expect(overridesOf(file)).toEqual({
      namedAddresses: { 2: "new:1" },
      addressHints,
      settled: [1],
    });
    expect(overridesOf(file, [1, 2])).toEqual({
      namedAddresses: {},
      addressHints,
      settled: [1, 2],
    });
  });

  test("a node alternates between both addresses of a member that has become silent at its old one", () => {
    const node = member(1, { preVote: true, namedAddresses: { 2: "b:1" } });
    receive(node, 2, preVoteRequest, at(2));
    const addressAfterTimeout = () => {
      node.timeOut();
      return node.raft.addressOf(2);
    };
    expect([1, 2, 3, 4].map(addressAfterTimeout)).toEqual(["two:1", "b:1", "two:1", "b:1"]);
    receive(node, 2, preVoteRequest, at(2));
    expect(node.raft.addressOf(2)).toBe("two:1");
  });

  test("an address hint overrides the log only once the member has sent a message from there", () => {
    const node = member(3, { addressHints: { 2: "b:1" } });
    receive(node, 2, append(2, [3, 1]), at(2, "other:1"));
    expect([node.raft.status().leaderId, node.raft.addressOf(2)]).toEqual([null, "two:1"]);
    receive(node, 2, append(2, [3, 1]), at(2, "b:1"));
    expect([node.raft.status().leaderId, node.raft.addressOf(2)]).toEqual([2, "b:1"]);
  });

  test("an address hint that the log has confirmed does not admit a copy after the member has moved away", () => {
    const node = member(3, { addressHints: { 2: "two:1" } });
    const moved = configurationEntry(4, 2, { ...known, addresses: { ...addresses, 2: "new:1" } });
    receive(node, 1, append(2, [3, 1]), at(1));
    receive(node, 1, append(2, [3, 1], [moved]), at(1));
    receive(node, 2, preVoteRequest, at(2));
    expect(node.raft.status().misplaced).toEqual({ 2: "two:1" });
  });
});
