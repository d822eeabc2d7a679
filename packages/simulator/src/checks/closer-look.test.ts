/** Different states are named: in what, and since when. */
import { createInvariantChecker } from "@raftarium/checker";
import { createKv, decodeResult, encodeCommand, encodePut, encodeResult } from "@raftarium/kv";
import type { KvMachine } from "@raftarium/kv";
import { loggedCommand, openSession, withSessions } from "@raftarium/node";
import { expect, test } from "vitest";
import { createAgreement } from "./agreement.ts";
import { simulate } from "../fuzz/simulation.ts";
import { differenceOf } from "./state-difference.ts";
import { bytesOfAscii } from "../base/text.ts";

const put = (key: string, value: string): Uint8Array =>
  encodePut(bytesOfAscii(key), bytesOfAscii(value));
const inSession = (session: number, sequence: number): Uint8Array =>
  loggedCommand(put("k", "v"), { session, sequence, answeredThrough: 0 });

function snapshotAfter(...commands: readonly Uint8Array[]): Uint8Array {
  const machine = withSessions(createKv(), { encode: encodeResult, decode: decodeResult });
  for (const [at, command] of commands.entries()) machine.apply(command, at + 1);
  return Uint8Array.from([...machine.snapshot()].flatMap((piece) => [...piece]));
}

test.each([
  [[openSession()], [openSession()], null],
  [
    [openSession(), openSession(), inSession(1, 1)],
    [openSession(), openSession(), inSession(2, 1)],
    "of the sessions, who was silent for longest first, no. 1 is session 2 with no answers, and " +
      "none up to 0, and not session 1 with no answers, and none up to 0",
  ],
  [[put("k", "v")], [], "the revision is 2, and not 1"],
  [
    [put("k", "v")],
    [put("k", "w")],
    "revision 2 has k=v (version 1, of 2 to 2), and not k=w (version 1, of 2 to 2)",
  ],
])("what differs in two states: %#", (left, right, difference) => {
  expect(differenceOf(snapshotAfter(...left), snapshotAfter(...right))).toBe(difference);
});

test("bytes that are no snapshot differ, too", () => {
  expect(differenceOf(Uint8Array.of(1, 2), Uint8Array.of(1, 3))).toBe(
    "the snapshots differ from byte 1 on",
  );
});

test("two machines that answer one command differently are named at once", () => {
  const checker = createInvariantChecker({ voters: [1, 2], durability: false });
  const agreement = createAgreement(checker);
  agreement.answered(1, 7, { session: "opened", id: 7 });
  agreement.answered(2, 7, { session: "opened", id: 7 });
  expect(checker.violations).toEqual([]);
  agreement.answered(2, 8, { ok: true, response: { kind: "put", revision: 3, prevKv: null } });
  agreement.answered(1, 8, { session: "expired" });
  expect(checker.violations[0]?.explanation).toBe(
    'node 1 answers the command at index 8 with "session expired", ' +
      'but node 2 with "put at revision 3": their states differ',
  );
});

/** Whoever starts from a snapshot forgets what is older than it. No answer shows that. */
function forgetful(...options: Parameters<typeof createKv>): KvMachine {
  const kv = createKv(...options);
  const restore = kv.restore.bind(kv);
  kv.restore = () => {
    const restoring = restore();
    return {
      write: (piece) => restoring.write(piece),
      end() {
        restoring.end();
        kv.apply(encodeCommand({ kind: "compact", revision: kv.stats().revision }), 0);
      },
    };
  };
  return kv;
}

test("a run that ends with different states says since when", { timeout: 60_000 }, () => {
  const snapshots = { snapshotEntries: 8, trailingEntries: 0, historyRevisionsMax: 400 };
  const crashes = { kind: "crash", intervalUs: 900_000, durationUs: 50_000 } as const;
  const overrides = { ...snapshots, clientCount: 2, restUs: 200_000, faults: [crashes] };
  let explanation = "";
  for (let seed = 1; seed <= 30 && explanation === ""; seed += 1) {
    const options = { seed, nodeCount: 3, seconds: 6, overrides };
    const { violation } = simulate({ ...options, sabotage: { createKv: forgetful } });
    explanation = violation?.explanation ?? "";
  }
  expect(explanation).toMatch(
    /has another state than node \d since index \d+, [\d.]+ s: what is older than revision \d+ is forgotten/,
  );
});
