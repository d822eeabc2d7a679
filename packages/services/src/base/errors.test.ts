/** Tests the errors that no ordinary seed causes. */
import { expect, test } from "vitest";
import { exclusionErrorOf, kvFailure, outcomeOf, reasonOf } from "./errors.ts";

test("a write whose response was too large is not reported as failed", () => {
  const failure = { ok: false, code: "resource-exhausted", message: "too large" } as const;
  expect(outcomeOf(kvFailure(failure))).toBe("failed");
  expect(outcomeOf(kvFailure({ ...failure, tookEffect: true }))).toBe("unknown");
});

test.each([
  ["forgotten", "another data directory", false],
  ["elsewhere", "a cluster of its own", false],
  ["superseded", "was restored from a backup or recovered", true],
])("a node that is excluded as %s fails requests and says why", (exclusion, text, isRemoved) => {
  const configuration = { voters: [1], votersOutgoing: [], learners: [], addresses: {} };
  const error = exclusionErrorOf({ status: () => ({ id: 1, exclusion, configuration }) as never })!;
  expect(error.details).toContain(text);
  expect([outcomeOf(error), reasonOf(error) === "removed"]).toEqual(["failed", isRemoved]);
});
