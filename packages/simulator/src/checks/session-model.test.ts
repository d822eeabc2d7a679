/** Tests the reference model of sessions against the real session layer. */
import { loggedCommand, openSession, withSessions } from "@raftarium/node";
import type { StateMachine } from "@raftarium/node";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SessionModel } from "./session-model.ts";

const SAME = { encode: (result: Uint8Array) => result, decode: (bytes: Uint8Array) => bytes };

/** Returns a function that applies a command to the real session layer and returns its verdict. */
function machineWith(limits: { sessionsMax: number; answersPerSessionMax: number }) {
  let wasApplied = false;
  const inner = {
    apply() {
      wasApplied = true;
      return { result: new Uint8Array(0), changes: [] };
    },
  } as unknown as StateMachine;
  const bytes = { bytesMax: 1 << 20, bytesPerSessionMax: 1 << 20 };
  const machine = withSessions(inner, SAME, { ...limits, ...bytes });
  return (command: Uint8Array, index: number): string => {
    wasApplied = false;
    const { result } = machine.apply(command, index);
    if ("session" in result) return result.session;
    return wasApplied ? "new" : "answered";
  };
}

test("the session model and the real session layer agree on every random log", () => {
  const step = fc.oneof(
    { weight: 1, arbitrary: fc.constant(null) },
    {
      weight: 4,
      arbitrary: fc.record({
        session: fc.integer({ min: 1, max: 10 }),
        sequence: fc.integer({ min: 1, max: 5 }),
        answeredThrough: fc.integer({ min: 0, max: 5 }),
      }),
    },
  );
  const limits = fc.record({
    sessionsMax: fc.integer({ min: 1, max: 3 }),
    answersPerSessionMax: fc.integer({ min: 1, max: 3 }),
  });
  fc.assert(
    fc.property(limits, fc.array(step, { maxLength: 40 }), (given, log) => {
      const apply = machineWith(given);
      const model = new SessionModel(given);
      for (const [at, position] of log.entries()) {
        const index = at + 1;
        if (position === null) {
          model.open(index);
          expect(apply(openSession(), index)).toBe("opened");
        } else {
          const command = loggedCommand(Uint8Array.of(1), position);
          expect(model.apply(position)).toBe(apply(command, index));
        }
      }
    }),
  );
});
