/** Tests that diverging states are reported with the difference. */
import { createInvariantChecker } from "@raftarium/checker";
import { createKv, decodeResult, encodePut, encodeResult } from "@raftarium/kv";
import { loggedCommand, encodeOpenSession, withSessions } from "@raftarium/node";
import { expect, test } from "vitest";
import { createAgreementChecker } from "@raftarium/sim-environment/checks/state-machine-agreement";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { diffSnapshots } from "./state-diff.ts";

const put = (key: string, value: string): Uint8Array =>
  encodePut(encodeAscii(key), encodeAscii(value));
const inSession = (session: number, sequence: number): Uint8Array =>
  loggedCommand(put("k", "v"), { session, sequence, answeredThrough: 0 });

function snapshotAfter(...commands: readonly Uint8Array[]): Uint8Array {
  const machine = withSessions(createKv(), { encode: encodeResult, decode: decodeResult });
  for (const [at, command] of commands.entries()) machine.apply(command, at + 1);
  return Uint8Array.from([...machine.snapshot()].flatMap((chunk) => [...chunk]));
}

test.each([
  [[encodeOpenSession()], [encodeOpenSession()], null],
  [
    [encodeOpenSession(), encodeOpenSession(), inSession(1, 1)],
    [encodeOpenSession(), encodeOpenSession(), inSession(2, 1)],
    "session 1 in LRU order is ID 2 (cached responses: none, discarded through: 0) " +
      "instead of ID 1 (cached responses: none, discarded through: 0)",
  ],
  [[put("k", "v")], [], "the revision is 2 instead of 1"],
  [
    [put("k", "v")],
    [put("k", "w")],
    "revision 2 has k=v (version 1, created 2, modified 2) instead of k=w (version 1, created 2, modified 2)",
  ],
])(
  "diffSnapshots describes the first difference between two states (case %#)",
  (left, right, difference) => {
    expect(diffSnapshots(snapshotAfter(...left), snapshotAfter(...right))).toBe(difference);
  },
);

test("diffSnapshots falls back to a byte offset for unparsable snapshots", () => {
  expect(diffSnapshots(Uint8Array.of(1, 2), Uint8Array.of(1, 3))).toBe(
    "the snapshots first differ at byte 1",
  );
});

test("the agreement check reports two state machines that return different results for a command", () => {
  const checker = createInvariantChecker({ voters: [1, 2], durability: false });
  const agreement = createAgreementChecker(checker);
  agreement.onResult(1, 7, { session: "opened", id: 7 });
  agreement.onResult(2, 7, { session: "opened", id: 7 });
  expect(checker.violations).toEqual([]);
  agreement.onResult(2, 8, { ok: true, response: { kind: "put", revision: 3, prevKv: null } });
  agreement.onResult(1, 8, { session: "expired" });
  expect(checker.violations[0]?.explanation).toBe(
    'node 1 returns "session expired" for the command at index 8, ' +
      'but node 2 returns "put at revision 3": their states differ',
  );
});
