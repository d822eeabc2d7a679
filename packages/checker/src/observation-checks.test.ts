/** Tests on handwritten observation streams: violations are reported, but missing data is not. */
import { expect, test } from "vitest";
import type { ObservationBody } from "@raftarium/observer";
import {
  appended,
  committed,
  entries,
  entry,
  killed,
  nodeView as view,
  createObservationStamper,
  role as became,
} from "@raftarium/observer/testing";
import { createObservationChecker } from "./observation-checks.ts";

const role = (to: "leader" | "follower", term: number, votedFor: number | null = null) =>
  became(to, term, { votedFor });
const truncated = (fromIndex: number): ObservationBody => ({ kind: "log-truncated", fromIndex });
/**
 * Creates an `entries-omitted` observation, which reports the terms of log entries without their
 * content.
 */
const omitted = (
  ...runs: readonly (readonly [firstIndex: number, count: number, term: number])[]
): ObservationBody => ({
  kind: "entries-omitted",
  runs: runs.map(([firstIndex, count, term]) => ({ firstIndex, count, term })),
});
const gap: ObservationBody = { kind: "gap", droppedCount: 3 };

/** One observation of a node. The incarnation defaults to 1. */
type Line = readonly [nodeId: number, body: ObservationBody, incarnation?: number];

/** Returns the names of the invariants that a stream violates. */
function violated(lines: readonly Line[]): readonly string[] {
  const checker = createObservationChecker();
  const emit = createObservationStamper();
  const found = lines
    .flatMap(([nodeId, body, incarnation]) => checker.observe(emit(nodeId, body, incarnation)))
    .map(({ invariant }) => invariant);
  expect(checker.violations.map(({ invariant }) => invariant)).toEqual(found);
  return found;
}

const views: readonly Line[] = [1, 2, 3].map((nodeId) => [nodeId, view(nodeId)] as const);

test.each<[title: string, invariant: string, ...lines: Line[]]>([
  ["two leaders of one term", "election safety", [1, role("leader", 4)], [2, role("leader", 4)]],
  [
    "two leaders of one term that are known only from their node views",
    "election safety",
    [1, view(1, { role: "leader", term: 4 })],
    [2, view(2, { role: "leader", term: 4 })],
  ],
  [
    "two votes in one term",
    "election safety",
    [1, role("follower", 4, 2)],
    [1, role("follower", 4, 3)],
  ],
  [
    "different entries at one index and term",
    "log matching",
    [1, appended(entry(1, 1, "a=1"))],
    [2, appended(entry(1, 1, "a=2"))],
  ],
  [
    "entries that differ only in bytes that their description omits",
    "log matching",
    [1, appended(entry(1, 1, "a=1…"))],
    [2, appended({ ...entry(1, 1, "a=1…"), checksum: 1 })],
    [3, appended({ ...entry(1, 1, "a=1…"), checksum: 2 })],
  ],
  [
    "the same entry after different predecessors",
    "log matching",
    [1, appended(entry(1, 1), entry(2, 3))],
    [2, appended(entry(1, 2), entry(2, 3))],
  ],
  [
    "different entries committed at one index",
    "state-machine safety",
    [1, appended(entry(1, 1))],
    [1, committed(1)],
    [2, appended(entry(1, 2))],
    [2, committed(1)],
  ],
  [
    "a committed entry that is truncated",
    "state-machine safety",
    [1, appended(entry(1, 1), entry(2, 1))],
    [1, committed(1)],
    [1, truncated(1)],
  ],
  [
    "a leader that lacks a committed entry",
    "leader completeness",
    [1, appended(entry(1, 1))],
    [1, committed(1)],
    [2, role("leader", 2, 2)],
  ],
  [
    "a leader that truncates its own log",
    "leader append-only",
    [1, role("leader", 2, 1)],
    [1, appended(entry(1, 2))],
    [1, truncated(1)],
  ],
  [
    "a commit index that decreases",
    "monotonic",
    [1, appended(entry(1, 1), entry(2, 1))],
    [1, committed(2)],
    [1, committed(1)],
  ],
  ["a commit index beyond the end of the log", "state-machine safety", [1, committed(3)]],
  [
    "two leaders after a gap that a node view has closed",
    "election safety",
    [1, gap],
    [1, view(1, { term: 3 })],
    [1, role("leader", 4, 1)],
    [2, role("leader", 4, 2)],
  ],
  [
    "different entries where a third node reported only the term",
    "log matching",
    [1, omitted([1, 1, 1])],
    [2, appended(entry(1, 1, "a=1"))],
    [3, appended(entry(1, 1, "a=2"))],
  ],
  [
    "omitted entries whose predecessor terms differ between nodes",
    "log matching",
    [1, omitted([1, 4, 1], [5, 1, 3])],
    [2, omitted([1, 3, 1], [4, 1, 2], [5, 1, 3])],
  ],
  [
    "omitted entries whose term differs from the committed term",
    "state-machine safety",
    [1, omitted([1, 9, 1])],
    [1, committed(9)],
    [2, omitted([1, 9, 2])],
    [2, committed(9)],
  ],
])("the observation checker reports a violation for %s", (_title, invariant, ...lines) => {
  expect(violated([...views, ...lines])).toEqual([invariant]);
});

const [from, far] = [{ direction: "receiving", peerId: 1 } as const, 2 ** 33];

test.each<[title: string, ...lines: Line[]]>([
  [
    "an entry whose checksum only some nodes report",
    [1, appended(entry(1, 1, "a=1…"))],
    [2, appended({ ...entry(1, 1, "a=1…"), checksum: 1 })],
    [3, appended(entry(1, 1, "a=1…"))],
  ],
  [
    "a leader change that discards an uncommitted entry",
    [1, role("leader", 1, 1)],
    [1, appended(entry(1, 1), entry(2, 1))],
    [2, appended(entry(1, 1))],
    [1, committed(1)],
    [2, role("leader", 2, 2)],
    [2, appended(entry(2, 2))],
    [1, role("follower", 2)],
    [1, truncated(2)],
    [1, appended(entry(2, 2))],
    [2, committed(2)],
    [1, committed(2)],
  ],
  [
    "a restart that loses only volatile state",
    [1, appended(entry(1, 1), entry(2, 1))],
    [1, committed(2)],
    [1, view(1, { incarnation: 2, entries: [entry(1, 1)] }), 2],
    [1, committed(1), 2],
  ],
  [
    "any observation between a gap and the next node view",
    [1, appended(entry(1, 1))],
    [1, gap],
    [1, committed(9)],
    [1, appended(entry(12, 3))],
    [1, truncated(4)],
    [1, view(1, { term: 3, commitIndex: 9, entries: [entry(9, 1), entry(10, 3)] })],
    [1, committed(10)],
  ],
  ["a node that has sent no node view", [7, committed(3)], [7, appended(entry(9, 2))]],
  ["a node whose process ended", [1, killed], [1, committed(3)]],
  [
    "a long append of which only the end is observed",
    [1, appended(...entries(801, 1000))],
    [1, committed(700)],
    [1, committed(1000)],
    [2, appended(...entries(801, 1000))],
  ],
  [
    "a log that a leader's snapshot replaced",
    [1, role("leader", 2, 1)],
    [1, appended(...entries(1, 50, 2))],
    [1, committed(50)],
    [2, appended(entry(1, 1))],
    [2, { kind: "snapshot-transfer", ...from, snapshotIndex: 40, offset: 10, done: true }],
    [2, committed(40)],
    [2, appended(entry(41, 2))],
    [2, committed(41)],
  ],
  [
    "a stream that starts at a very high log index",
    [4, view(4, { commitIndex: far, entries: [entry(far, 5)], firstIndex: far })],
    [4, appended(entry(far + 1, 5))],
    [4, committed(far + 1)],
    [5, view(5, { commitIndex: 3, entries: [entry(3, 1)], firstIndex: 3 })],
    [5, committed(3)],
  ],
  [
    "a commit of entries of which only the terms are reported",
    [1, omitted([1, 50, 1])],
    [1, appended(entry(51, 1))],
    [1, committed(51)],
  ],
  [
    "entries that one node reports in full and others only by term",
    [1, omitted([1, 3, 1])],
    [2, appended(...entries(1, 3))],
    [3, omitted([1, 3, 1])],
  ],
])("the observation checker reports no violation for %s", (_title, ...lines) => {
  expect(violated([...views, ...lines])).toEqual([]);
});

test("the explanation of a violation names the nodes and the term", () => {
  const checker = createObservationChecker();
  const emit = createObservationStamper();
  checker.observe(emit(1, view(1, { role: "leader", term: 4 })));
  checker.observe(emit(2, view(2)));
  expect(checker.observe(emit(2, role("leader", 4, 2)))).toMatchObject([
    { explanation: "nodes 1 and 2 both lead term 4", nodeIds: [1, 2] },
  ]);
});

test("trailing entries that a view's snapshot covers are not a truncation", () => {
  const state = { snapshotIndex: 5, snapshotTerm: 1, commitIndex: 6, lastIndex: 6 };
  expect(violated([[1, view(1, { ...state, entries: entries(3, 6) })]])).toEqual([]);
});

test.each<[string, Line]>([
  ["a view", [1, view(1, { lastIndex: 9, entries: entries(8, 9) })]],
  ["a long append", [1, appended(...entries(8, 9))]],
])("a node may truncate entries that %s left out", (_title, start) => {
  const replaced: Line[] = [
    [1, truncated(3)],
    [1, appended(entry(3, 2))],
  ];
  const leads: Line[] = [
    [1, role("leader", 3)],
    [1, appended(entry(4, 3))],
  ];
  expect(violated([...views, start, ...replaced, ...leads])).toEqual([]);
});

test("the commands of a custom state machine are compared by checksum, not by description", () => {
  const stateMachine = { name: "bank", usesJson: true };
  const withChecksum = (checksum: number) =>
    violated([
      [
        1,
        view(1, {
          stateMachine,
          lastIndex: 1,
          entries: [{ ...entry(1, 1, "pay 5"), checksum: 1 }],
        }),
      ],
      [2, view(2, { stateMachine })],
      [2, appended({ ...entry(1, 1, "pay 5 EUR"), checksum })],
    ]);
  expect([withChecksum(1), withChecksum(2)]).toEqual([[], ["log matching"]]);
});
