/** Tests the rejection of older copies of a data directory, and of duplicate processes. */
import type { Envelope, Message } from "../index.ts";
import { expect, test } from "vitest";
import { PeerTable, type ProcessHello } from "./peer-table.ts";
import { acknowledgment, envelope, vote, voteResponse } from "../testing/envelopes.ts";

const sender = {
  address: "two:1",
  instance: 0,
  directoryId: 102,
  clusterId: 0,
  targetDirectoryId: 0,
};

const from2 = (message: Message): Envelope => envelope(message, { source: 2, target: 1, sender });

let instance = 0;

/** Returns the Hello of a newly started process. */
function hello(term: number, index: number, directoryId = 102): ProcessHello {
  instance += 1;
  return {
    source: 2,
    incarnation: 2,
    instance,
    sender: { ...sender, directoryId },
    started: { term, index },
  };
}

test("a peer that restarts with a shorter log or older term than it acknowledged is rejected for having a stale data directory", () => {
  const table = new PeerTable();
  expect(table.admit(hello(0, 0))).toBeNull();
  table.observe(from2(acknowledgment(7, 120)));
  table.observe(from2(acknowledgment(7, 80)));
  expect(table.admit(hello(7, 120))).toBeNull();
  expect(table.admit(hello(7, 119))).toContain("expected entry 120 of term 7");
  expect(table.admit(hello(6, 500))).toContain("found entry 500 of term 6");
  // A shorter log is accepted in a later term, because that term's leader may have truncated
  // uncommitted entries.
  expect(table.admit(hello(8, 3))).toBeNull();
});

test("a peer process that passed the stale directory check may reconnect after acknowledging newer entries", () => {
  const table = new PeerTable();
  const first = { ...hello(0, 0), instance: sender.instance };
  expect(table.admit(first)).toBeNull();
  table.observe(from2(acknowledgment(7, 120)));
  // A current copy connects in between.
  expect(table.admit(hello(7, 120))).toBeNull();
  expect(table.admit(first)).toBeNull();
  expect(table.admit(hello(0, 0))).toContain("older copy");
});

test("a vote response counts as an acknowledgment, but a vote request or pre-vote response does not", () => {
  const table = new PeerTable();
  table.observe(from2(vote(9)));
  table.observe(from2({ ...voteResponse(9), preVote: true } as Message));
  expect(table.admit(hello(8, 0))).toBeNull();
  table.observe(from2(voteResponse(9)));
  expect(table.admit(hello(8, 0))).toContain("older copy");
});

test("a peer with a different directory id is not checked against the old directory's acknowledgments", () => {
  const table = new PeerTable();
  table.observe(from2(acknowledgment(7, 120)));
  expect(table.admit(hello(0, 0, 999))).toBeNull();
});

test("an older copy is rejected only at the address from which the acknowledgments came", () => {
  const table = new PeerTable();
  table.observe(from2(acknowledgment(7, 120)));
  const wildcard = { ...hello(0, 0), sender: { ...sender, address: ":1" } };
  expect(table.admit(wildcard)).toBeNull();
  expect(table.admit(wildcard, { dialed: "copy:1" })).toBeNull();
  expect(table.admit(wildcard, { dialed: "two:1" })).toContain("older copy");
});

const REGISTERED_ID = 102;
const REGISTERED = { clusterId: 1, targetDirectoryId: REGISTERED_ID };
const UNREGISTERED = { clusterId: 1, targetDirectoryId: 0 };

function helloAt(incarnation: number, address: string, directoryId: number): ProcessHello {
  const sender = { address, directoryId, clusterId: 1, targetDirectoryId: 0 };
  return { source: 2, incarnation, instance: 1000 + incarnation, sender };
}

test.each([
  ["is rejected after a later start at its address", "two:1", REGISTERED_ID, false],
  ["is accepted after a copy that also listens on all interfaces", ":1", REGISTERED_ID, true],
  ["is accepted after a process with another directory", "two:1", 999, true],
])("a member %s", (_, address, directoryId, isAccepted) => {
  const table = new PeerTable(() => REGISTERED);
  table.admit(helloAt(5, address, directoryId));
  expect(table.admit(helloAt(2, address, REGISTERED_ID)) === null).toBe(isAccepted);
});

test("a second process with the same incarnation is rejected only while the first is connected", () => {
  const table = new PeerTable(() => REGISTERED);
  const first = helloAt(5, "two:1", REGISTERED_ID);
  table.admit(first);
  expect(table.admit({ ...first, instance: 1 }, { isConnected: true })).toContain(
    "another process",
  );
  expect(table.admit({ ...first, instance: 1 })).toBeNull();
});

test("a directory that was lost before its registration does not lock out the next one", () => {
  const table = new PeerTable(() => UNREGISTERED);
  table.admit(helloAt(5, "two:1", 999));
  expect(table.admit(helloAt(1, "two:1", REGISTERED_ID))).toBeNull();
});

test.each([
  ["another cluster", 7, UNREGISTERED],
  ["a directory that is registered as another since", 0, REGISTERED],
])("a connected process of %s does not lock out the member", (_, clusterId, expected) => {
  let ids = UNREGISTERED;
  const table = new PeerTable(() => ids);
  const { sender, ...process } = helloAt(5, "two:1", 999);
  const foreign = { ...process, sender: { ...sender!, clusterId } };
  const own = helloAt(2, "two:1", REGISTERED_ID);
  table.admit(foreign);
  ids = expected;
  expect(table.admit(own, { isConnected: true })).toBeNull();
  expect(table.admit(foreign, { isConnected: true })).toContain("another process");
});
