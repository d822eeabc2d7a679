/** Describes how two replicas of a user's state machine differ. */
import type { StateRow } from "@raftarium/node";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import type { MachineError, SimulatedStateMachine } from "./machine.ts";
import type { ObservedState } from "./observed-machine.ts";

export interface Step extends ObservedState {
  /** The command's result, or null if the replica has not run a command. */
  readonly result: Uint8Array | null;
}

/** Returns a function that describes the most informative difference, or null if there is none. */
export function describeDifference(
  found: Step,
  expected: Step,
  custom: SimulatedStateMachine,
): ((node: string) => string) | null {
  const format = (value: Uint8Array | MachineError): string =>
    "text" in value ? `the error "${value.text}"` : custom.formatResult(value);
  if (found.result !== null && !isSame(found.result, expected.result!)) {
    return contrast("the result", format(found.result), format(expected.result!));
  }
  const digests = digestDifferenceOf(found, expected);
  // Equal states may list different rows if our limit, or one of the machine, cuts off the list.
  const isAbsenceEvidence =
    found.rows.length !== expected.rows.length || (digests !== null && !found.isTruncated);
  const row = firstDifferentRow(found.rows, expected.rows, isAbsenceEvidence);
  if (row !== null) return contrast(`the row ${row[0]}`, row[1], row[2]);
  if (!isSame(found.answer, expected.answer)) {
    const query = found.query.length === 0 ? "the empty query" : format(found.query);
    return contrast(`the answer to ${query}`, format(found.answer), format(expected.answer));
  }
  return digests;
}

/** Names the exhausted resource if that is why the answers differ. */
export function findExhaustion(found: Step, expected: Step): string | undefined {
  const [own, other] = [found, expected].map(({ answer }) =>
    "text" in answer ? answer.exhaustion : undefined,
  );
  return own === other ? undefined : (own ?? other);
}

function contrast(subject: string, own: string, other: string): (node: string) => string {
  return (node) => `${subject} is ${own} on ${node}, but ${other} on another replica`;
}

/** Compares the machine's own hashes, or else the snapshots. */
function digestDifferenceOf(found: Step, expected: Step): ((node: string) => string) | null {
  if (found.stateHash !== null && expected.stateHash !== null) {
    const isEqual = found.stateHash === expected.stateHash;
    return isEqual ? null : contrast("the state's hash", found.stateHash, expected.stateHash);
  }
  if (found.snapshot === null || found.snapshot.hash === expected.snapshot!.hash) return null;
  return contrast("the snapshot", formatDigest(found), formatDigest(expected));
}

export function isSame(left: Uint8Array | MachineError, right: Uint8Array | MachineError): boolean {
  if ("text" in left || "text" in right)
    return "text" in left && "text" in right && left.text === right.text;
  return fingerprintOf(left) === fingerprintOf(right);
}

function firstDifferentRow(
  found: readonly StateRow[],
  expected: readonly StateRow[],
  includesAbsent: boolean,
): readonly [key: string, found: string, expected: string] | null {
  const [own, other] = [found, expected].map(
    (rows) => new Map(rows.map(({ key, value }) => [key, value])),
  ) as [Map<string, string>, Map<string, string>];
  const key = [...other.keys(), ...own.keys()]
    .filter((each) => includesAbsent || (own.has(each) && other.has(each)))
    .find((each) => own.get(each) !== other.get(each));
  return key === undefined ? null : [key, own.get(key) ?? "absent", other.get(key) ?? "absent"];
}

function formatDigest({ snapshot }: ObservedState): string {
  return `${snapshot?.bytes} bytes with the hash ${snapshot?.hash.toString(16)}`;
}
