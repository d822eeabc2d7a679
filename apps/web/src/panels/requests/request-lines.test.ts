/** Tests for the lines of the request list. */
import {
  appended,
  committed as commits,
  entry,
  killed,
  stampObservations,
  viewOf,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { requestLines } from "./request-lines.ts";

const START = { requestId: "r", description: "fruit=pear", write: true } as const;

const linesAfter = (...events: readonly ObservationSpec[]) =>
  requestLines(viewOf(stampObservations(events)));

const committed = (nodeId: number, term: number): readonly ObservationSpec[] => [
  [nodeId, appended(entry(7, term))],
  [nodeId, commits(7)],
];

const LATE = { outcome: "unknown", detail: "request timed out", durationUs: 5_000_000 } as const;
const UNANSWERED: readonly ObservationSpec[] = [
  [2, { kind: "request-started", ...START }],
  [2, { kind: "request-forwarded", requestId: "r", leaderId: 3 }],
  [3, { kind: "request-proposed", requestId: "r", index: 7, term: 1 }],
  [2, { kind: "request-finished", requestId: "r", ...LATE }],
];

test("a request's unknown outcome is resolved by the entry that later commits at its index", () => {
  expect(linesAfter(...UNANSWERED)[0]).toMatchObject({
    path: "node 2 → leader 3",
    state: "unknown: request timed out",
    isPending: false,
  });
  expect(linesAfter(...UNANSWERED, ...committed(3, 1))[0]?.state).toBe(
    "unknown: request timed out. It did happen, at index 7",
  );
  expect(linesAfter(...UNANSWERED, ...committed(4, 2))[0]?.state).toBe(
    "unknown: request timed out. It did not happen: another entry is committed at index 7",
  );
});

test("a retried request is one line that lists the nodes of all attempts", () => {
  const [line, ...more] = linesAfter(...UNANSWERED, [4, { kind: "request-started", ...START }]);
  expect(more).toEqual([]);
  expect(line).toMatchObject({ path: "node 2 → leader 3, then node 4", isPending: true });
});

test("a request whose node was killed is reported as unanswered, and later as applied once its entry commits", () => {
  const before: readonly ObservationSpec[] = [...UNANSWERED.slice(0, 3), [2, killed]];
  expect(linesAfter(...before)[0]?.state).toBe("node 2 exited before it responded");
  expect(linesAfter(...before, ...committed(3, 1))[0]?.state).toBe(
    "node 2 exited before it responded. It did happen, at index 7",
  );
});
