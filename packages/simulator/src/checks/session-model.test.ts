/** Tests the reference model of sessions against the real session layer. */
import { loggedCommand, encodeOpenSession, withSessions, type StateMachine } from "@raftarium/node";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SessionModel, type SessionModelLimits } from "./session-model.ts";

const SAME = { encode: (result: Uint8Array) => result, decode: (bytes: Uint8Array) => bytes };

/** Returns a function that applies a command to the real session layer and returns its verdict. */
function machineWith(limits: SessionModelLimits) {
  let wasApplied = false;
  const inner = {
    apply(command: Uint8Array) {
      wasApplied = true;
      return { result: command, changes: [] };
    },
  } as unknown as StateMachine;
  const bytes = limits.sessionBytes ?? { bytesMax: 1 << 20, bytesPerSessionMax: 1 << 20 };
  const machine = withSessions(inner, SAME, { ...limits, ...bytes });
  return (command: Uint8Array, index: number): string => {
    wasApplied = false;
    const { result } = machine.apply(command, index);
    if ("session" in result) return result.session;
    return wasApplied ? "new" : "answered";
  };
}

test("the session model and the real session layer agree on every random log", async () => {
  const step = fc.oneof(
    { weight: 1, arbitrary: fc.constant(null) },
    {
      weight: 4,
      arbitrary: fc.record({
        bytes: fc.integer({ min: 1, max: 60 }),
        session: fc.integer({ min: 1, max: 10 }),
        sequence: fc.integer({ min: 1, max: 5 }),
        answeredThrough: fc.integer({ min: 0, max: 5 }),
      }),
    },
  );
  const limits = fc.record({
    sessionBytes: fc.option(fc.record({ bytesMax: fc.nat(300), bytesPerSessionMax: fc.nat(200) })),
    sessionsMax: fc.integer({ min: 1, max: 3 }),
    answersPerSessionMax: fc.integer({ min: 1, max: 3 }),
  });
  await fc.assert(
    fc.property(limits, fc.array(step, { maxLength: 40 }), (given, log) => {
      const apply = machineWith(given);
      const model = new SessionModel(given);
      for (const [at, position] of log.entries()) {
        const index = at + 1;
        if (position === null) {
          model.open(index);
          expect(apply(encodeOpenSession(), index)).toBe("opened");
        } else {
          const command = loggedCommand(new Uint8Array(position.bytes), position);
          expect(model.apply(position, () => position.bytes)).toBe(apply(command, index));
        }
      }
    }),
  );
});
