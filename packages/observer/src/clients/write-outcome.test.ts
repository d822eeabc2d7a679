/** Tests the outcome of a transaction, which depends on its branch as well as on its commit. */
import { expect, test } from "vitest";
import type { BodyOf } from "../observation.ts";
import {
  appended,
  clusterOf,
  committed,
  entry,
  killed,
  type ObservationSpec,
} from "../testing/index.ts";
import { isBranchUnknown, writeOutcomeOf } from "./write-outcome.ts";

const requestId = "1";
const intent = { writes: [], conditional: true };
const PROPOSED: readonly ObservationSpec[] = [
  [1, { kind: "request-started", requestId, description: "txn", write: true, intent }],
  [1, appended(entry(1))],
  [1, { kind: "request-proposed", requestId, index: 1, term: 1 }],
];
const COMMIT: ObservationSpec = [1, committed(1)];

const finished = (more: Partial<BodyOf<"request-finished">> = {}): ObservationSpec => [
  1,
  { kind: "request-finished", requestId, outcome: "ok", detail: "", durationUs: 1, ...more },
];
const transactionAfter = (...specs: readonly ObservationSpec[]) =>
  clusterOf(1, [...PROPOSED, ...specs]).requests.get(requestId);

test.each([true, false])("a transaction whose condition was %s is committed", (txnSucceeded) => {
  const request = transactionAfter(COMMIT, finished({ txnSucceeded }));
  expect([writeOutcomeOf(request), writeOutcomeOf(request, "ok")]).toEqual([
    "committed",
    "committed",
  ]);
});

test("a transaction's branch is called unknown only after the transaction has run", () => {
  const requests = [transactionAfter(), transactionAfter(COMMIT), transactionAfter(finished())];
  expect(requests.map(isBranchUnknown)).toEqual([false, true, true]);
});

test("a transaction whose branch is unknown waits only while a response can still arrive", () => {
  const open = transactionAfter(COMMIT);
  const abandoned = transactionAfter(COMMIT, [1, killed]);
  expect(writeOutcomeOf(open)).toBe("waiting");
  expect(writeOutcomeOf(open, "unknown")).toBe("unknown");
  expect(writeOutcomeOf(abandoned)).toBe("unknown");
  expect(writeOutcomeOf(abandoned, null)).toBe("waiting");
  expect(writeOutcomeOf(transactionAfter(COMMIT, finished()))).toBe("unknown");
});
