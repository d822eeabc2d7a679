/** Tests the detection of peers that restart from an older copy of their data directory. */
import type { Envelope, Message } from "../index.ts";
import type { ProcessHello } from "./known-processes.ts";
import { expect, test } from "vitest";
import { StaleDirectoryDetector } from "./stale-directory.ts";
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
  const detector = new StaleDirectoryDetector();
  expect(detector.checkHello(hello(0, 0))).toBeNull();
  detector.observe(from2(acknowledgment(7, 120)));
  detector.observe(from2(acknowledgment(7, 80)));
  expect(detector.checkHello(hello(7, 120))).toBeNull();
  expect(detector.checkHello(hello(7, 119))).toContain("expected entry 120 of term 7");
  expect(detector.checkHello(hello(6, 500))).toContain("found entry 500 of term 6");
  // A shorter log is accepted in a later term, because that term's leader may have truncated
  // uncommitted entries.
  expect(detector.checkHello(hello(8, 3))).toBeNull();
});

test("a peer process that passed the stale directory check may reconnect after acknowledging newer entries", () => {
  const detector = new StaleDirectoryDetector();
  const first = { ...hello(0, 0), instance: sender.instance };
  expect(detector.checkHello(first)).toBeNull();
  detector.observe(from2(acknowledgment(7, 120)));
  // A current copy connects in between.
  expect(detector.checkHello(hello(7, 120))).toBeNull();
  expect(detector.checkHello(first)).toBeNull();
  expect(detector.checkHello(hello(0, 0))).toContain("older copy");
});

test("a vote response counts as an acknowledgment, but a vote request or pre-vote response does not", () => {
  const detector = new StaleDirectoryDetector();
  detector.observe(from2(vote(9)));
  detector.observe(from2({ ...voteResponse(9), preVote: true } as Message));
  expect(detector.checkHello(hello(8, 0))).toBeNull();
  detector.observe(from2(voteResponse(9)));
  expect(detector.checkHello(hello(8, 0))).toContain("older copy");
});

test("a peer with a different directory id is not checked against the old directory's acknowledgments", () => {
  const detector = new StaleDirectoryDetector();
  detector.observe(from2(acknowledgment(7, 120)));
  expect(detector.checkHello(hello(0, 0, 999))).toBeNull();
});

test("an older copy is rejected only at the address from which the acknowledgments came", () => {
  const detector = new StaleDirectoryDetector();
  detector.observe(from2(acknowledgment(7, 120)));
  const wildcard = { ...hello(0, 0), sender: { ...sender, address: ":1" } };
  expect(detector.checkHello(wildcard)).toBeNull();
  expect(detector.checkHello(wildcard, "copy:1")).toBeNull();
  expect(detector.checkHello(wildcard, "two:1")).toContain("older copy");
});
