/** Tests the errors that no ordinary seed causes. */
import { expect, test } from "vitest";
import { kvFailure, outcomeOf } from "./errors.ts";

test("a write whose response was too large is not reported as failed", () => {
  const failure = { ok: false, code: "resource-exhausted", message: "too large" } as const;
  expect(outcomeOf(kvFailure(failure))).toBe("failed");
  expect(outcomeOf(kvFailure({ ...failure, tookEffect: true }))).toBe("unknown");
});
