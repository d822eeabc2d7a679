/** Tests that the invariant checker detects a violation of each invariant. */
import { beforeEach, describe, expect, test } from "vitest";
import { createInvariantChecker, type InvariantChecker } from "./invariants.ts";
import type { EntryFact } from "./facts.ts";

/** Creates entries with the given terms from index 1, with content derived from index and term. */
function entriesOf(...terms: number[]): EntryFact[] {
  return terms.map((term, at) => {
    const index = at + 1;
    return { index, term, isCommand: true, fingerprint: index * 1000 + term };
  });
}

let checker: InvariantChecker;

function start(nodeId: number, terms: readonly number[], term = Math.max(0, ...terms)): void {
  const entries = entriesOf(...terms);
  checker.nodeStarted(nodeId, { term, votedFor: null, snapshotIndex: 0, snapshotTerm: 0, entries });
}

function append(nodeId: number, index: number, term: number, content = index * 1000 + term): void {
  checker.entryAppended(nodeId, index, term, content, true);
}

/** Returns the names of the invariants violated so far. */
function violated(): readonly string[] {
  return checker.violations.map(({ invariant }) => invariant);
}

beforeEach(() => {
  checker = createInvariantChecker({ voters: [1, 2, 3], durability: true });
});

describe("Figure 3 of the paper", () => {
  test("two leaders or two votes in one term violate election safety", () => {
    checker.leads(1, 4);
    checker.leads(1, 4);
    checker.leads(2, 5);
    expect(violated()).toEqual([]);
    checker.leads(3, 4);
    expect(checker.violations[0]).toMatchObject({
      invariant: "election safety",
      explanation: "nodes 1 and 3 both lead term 4",
      nodeIds: [1, 3],
    });
    checker.hardStateChanged(2, 6, 1);
    checker.hardStateChanged(2, 6, 3);
    expect(violated()).toEqual(["election safety", "election safety"]);
  });

  test("a leader that overwrites its own entry violates leader append-only", () => {
    start(1, [1, 1]);
    checker.hardStateChanged(1, 2, 1);
    checker.leads(1, 2);
    append(1, 3, 2);
    expect(violated()).toEqual([]);
    append(1, 2, 2);
    expect(violated()).toContain("leader append-only");
  });

  test("one index and term with two different predecessors violates log matching", () => {
    start(1, [1, 1, 2]);
    start(2, [1, 1, 2]);
    start(3, [1]);
    append(3, 2, 3);
    expect(violated()).toEqual([]);
    append(3, 3, 2);
    expect(violated()).toEqual(["log matching"]);
  });

  test("one index and term with two different contents violates log matching", () => {
    start(1, [1, 1]);
    start(2, [1]);
    append(2, 2, 1, 77);
    expect(violated()).toEqual(["log matching"]);
  });

  test("a gap in a log violates log matching", () => {
    start(1, [1]);
    append(1, 3, 1);
    expect(violated()).toEqual(["log matching"]);
  });

  test("a leader without a committed entry violates leader completeness, even if the commit is reported later", () => {
    start(1, [1, 1]);
    start(2, [1, 1]);
    start(3, [1]);
    checker.hardStateChanged(3, 2, 3);
    checker.leads(3, 2);
    expect(violated()).toEqual([]);
    checker.committed(1, 2);
    expect(violated()).toEqual(["leader completeness"]);
    checker.hardStateChanged(3, 3, 3);
    checker.leads(3, 3);
    expect(violated()).toEqual(["leader completeness", "leader completeness"]);
  });

  test("applying a different command or skipping one violates state-machine safety", () => {
    start(1, [1, 1]);
    start(2, [1, 1]);
    checker.committed(1, 2);
    checker.applied(1, 1, 1001);
    checker.applied(1, 2, 2001);
    checker.applied(2, 1, 1001);
    expect(violated()).toEqual([]);
    checker.applied(2, 2, 9999);
    expect(violated()).toEqual(["state-machine safety"]);
    start(3, [1, 1]);
    checker.applied(3, 2, 2001);
    expect(violated()).toEqual(["state-machine safety", "state-machine safety"]);
  });
});

describe("durability", () => {
  test("committing an entry that is not on a majority of disks is a violation", () => {
    start(1, [1]);
    start(2, [1]);
    start(3, [1]);
    append(1, 2, 1);
    append(2, 2, 1);
    checker.logDurable(1, 2);
    checker.committed(1, 2);
    expect(violated()).toEqual(["committed is durable"]);
    expect(checker.violations[0]!.explanation).toBe(
      "node 1 commits index 2, but only 1 of the voters 1, 2, 3 have the committed entry of " +
        "term 1 on stable storage",
    );
  });

  test("a commit in a joint configuration must be durable on a majority of both voter sets", () => {
    for (const nodeId of [1, 2, 3, 4]) start(nodeId, [1]);
    for (const nodeId of [1, 2, 3]) {
      append(nodeId, 2, 1);
      checker.logDurable(nodeId, 2);
    }
    checker.configurationChanged(1, [1, 2, 3], [3, 4, 5]);
    checker.committed(1, 2);
    expect(violated()).toEqual(["committed is durable"]);
  });

  test("a lagging node may truncate a committed entry only while a quorum still has it", () => {
    for (const nodeId of [1, 2, 3]) start(nodeId, [1, 1]);
    checker.committed(1, 2);
    checker.logTruncated(3, 2);
    expect(violated()).toEqual([]);
    checker.logTruncated(2, 2);
    expect(violated()).toEqual(["committed is durable"]);
  });

  test("sending a vote or acknowledgment before it is durable is a violation", () => {
    start(2, [1]);
    checker.hardStateChanged(2, 3, 1);
    append(2, 2, 3);
    checker.hardStateDurable(2, 3, 1);
    checker.logDurable(2, 2);
    checker.voteSent(2, 3, 1);
    checker.acknowledgmentSent(2, 3, 2);
    expect(violated()).toEqual([]);
    checker.hardStateChanged(2, 4, 3);
    checker.voteSent(2, 4, 3);
    append(2, 3, 3);
    checker.acknowledgmentSent(2, 3, 3);
    expect(violated()).toEqual(["persist before promise", "persist before promise"]);
  });

  test("a follower may acknowledge a durable committed entry after a snapshot has arrived", () => {
    for (const nodeId of [1, 2]) start(nodeId, [1, 1, 1]);
    start(3, [1, 1]);
    checker.committed(1, 3);
    checker.snapshotInstalled(3, 3, 1);
    checker.acknowledgmentSent(3, 1, 2);
    expect(violated()).toEqual([]);
    checker.acknowledgmentSent(3, 1, 3);
    expect(violated()).toEqual(["persist before promise"]);
  });

  test("a node that restarts without its durable state violates the recovery invariant, but one with extra entries does not", () => {
    start(1, [1, 1]);
    checker.hardStateDurable(1, 2, 3);
    start(1, [1, 1, 2], 2);
    expect(violated()).toEqual(["recovery"]);
    expect(checker.violations[0]!.explanation).toContain("term 2 and no vote");
    start(1, [1], 2);
    expect(checker.violations[1]!.explanation).toBe(
      "node 1 restarted without index 2, but its storage had reported the entry of term 1 there as " +
        "durable",
    );
  });
});

test("a decreasing term, commit index or applied index violates monotonicity", () => {
  start(1, [1, 1, 1]);
  checker.hardStateChanged(1, 5, null);
  checker.logDurable(1, 3);
  start(2, [1, 1, 1]);
  checker.committed(1, 3);
  checker.applied(1, 1, 1001);
  expect(violated()).toEqual([]);
  checker.hardStateChanged(1, 4, null);
  checker.committed(1, 2);
  checker.applied(1, 1, 1001);
  checker.restored(1, 0);
  expect(violated()).toEqual(["monotonic", "monotonic", "monotonic", "monotonic"]);
});
