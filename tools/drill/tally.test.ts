/** Tests which drill results the campaign accepts for correct and for buggy programs. */
import { expect, test } from "vitest";
import { tallyReports, type Report } from "./tally.ts";

const clean: Report = { verdict: "passed", findings: [] };
const failed: Report = {
  verdict: "failed",
  findings: [{ kind: "busy-loop", severity: "failure" }],
};
const warned: Report = { ...clean, findings: [{ kind: "exited", severity: "warning" }] };
const inconclusive: Report = { ...clean, verdict: "inconclusive" };

test("a correct variant may cause warnings, but no failure and no inconclusive run", () => {
  expect(tallyReports(null, [clean, warned])).toMatchObject({
    isExpected: true,
    otherKinds: new Map([["exited", 1]]),
  });
  expect(tallyReports(null, [clean, failed])).toMatchObject({ isExpected: false, failureCount: 1 });
  expect(tallyReports(null, [inconclusive, null])).toMatchObject({
    isExpected: false,
    inconclusiveCount: 2,
  });
});

test("a bug counts as found only if every run reports its kind", () => {
  expect(tallyReports("busy-loop", [failed, failed])).toMatchObject({
    isExpected: true,
    failureCount: 0,
  });
  expect(tallyReports("busy-loop", [failed, warned])).toMatchObject({
    isExpected: false,
    foundCount: 1,
  });
});
