/** Tests which outcome a call reports. */
import { expect, test } from "vitest";
import { CallState } from "./call-state.ts";

test.each([
  ["session", "failed"],
  ["repeatable", "unknown"],
] as const)(
  "if the state machine rejects the retry of a %s call, the outcome is %s",
  (kind, outcome) => {
    const state = new CallState(kind);
    expect(state.record({ outcome: "unknown", cause: "temporary" })).toBe("retry");
    expect(state.record({ outcome: "failed", cause: "state-machine" })).toBe("give-up");
    expect(state.outcome).toBe(outcome);
  },
);
