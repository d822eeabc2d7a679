/** Tests that a retry counts as executed unless the node reports that it was skipped. */
import { createFold, type BodyOf } from "@raftarium/observer";
import { createObservationStamper, intentTo, nodeView } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { RetryDetector } from "./retries.ts";

/** Applies four puts of one key in one batch. The third is a retry of the first. */
function retriesWith(report: Pick<BodyOf<"applied">, "skipped">) {
  const detector = new RetryDetector();
  const entries = ["pear", "plum", "pear", "fig"].map((value, at) => {
    const entry = { index: at + 1, term: 1 };
    detector.proposed({ kind: "request-proposed", requestId: value, ...entry });
    return { ...entry, kind: "command", description: "", intent: intentTo("k", value) } as const;
  });
  const fold = createFold();
  fold.apply(createObservationStamper()(1, nodeView(1, { entries, lastIndex: 4 })));
  const rows = [{ key: "k", value: "fig" }];
  const applied = { kind: "applied", appliedIndex: 4, rows, ...report } as const;
  return detector.applied(applied, fold.snapshot().nodes[0]!);
}

test("an executed retry is found although a later write of its batch hides it", () => {
  expect(retriesWith({ skipped: { indexes: [] } })).toMatchObject([
    { firstIndex: 1, index: 3, isExecuted: true, between: { value: "plum" } },
  ]);
});

test("a skipped retry is not executed", () => {
  expect(retriesWith({ skipped: { indexes: [3] } })).toMatchObject([{ isExecuted: false }]);
});

test("a second copy is no retry if the first one was skipped, as in an expired session", () => {
  expect(retriesWith({ skipped: { indexes: [1] } })).toEqual([]);
});

test("nothing is concluded about a node that does not report skipped entries", () => {
  expect(retriesWith({})).toEqual([]);
});
