/**
 * Compares a definition's drafts with plain JavaScript. The replicas get the same effects, so they agree
 * even if a library misreads a proxy.
 */
import { runSteps, type EntryContext } from "@raftarium/node";
import { decodeOutcome, findDifference, formatValue } from "@raftarium/state-machine";
import type { DefinedReplica } from "@raftarium/state-machine";
import { createRng } from "@raftarium/sim-environment/base/rng";
import type { SimulatedStateMachine } from "../machine.ts";
import { ObservedMachine } from "../observed-machine.ts";
import type { SequenceOutcome } from "./run.ts";
import { toEntryContext } from "./steps.ts";

/** A comparison copies the state, so a sequence with more work than this is only sampled. */
const COMPARED_BYTES = 512 * 1024;
/** A difference counts only if it recurs this often, because `apply` may toss a coin. */
const REPETITION_COUNT = 30;

/**
 * Replays a sequence, and describes the first difference, or returns null. The replay is
 * separate so that the additional calls of `apply` cannot affect the verdict.
 */
export function compareWithPlain(
  custom: SimulatedStateMachine,
  { seed, steps, workBytes, isDefined }: SequenceOutcome,
): string | null {
  if (!isDefined) return null;
  const rng = createRng(seed);
  const replica = new ObservedMachine(custom.upgradeFrom ?? custom, seed, rng, () => 0);
  let number = 0;
  for (const step of steps) {
    if (!("context" in step)) continue;
    const context = toEntryContext(step.context);
    if (step.kind === "upgrade") {
      replica.changeRelease(custom);
      replica.migrate(custom.versionsOf(replica.machine)!.latest, context);
      continue;
    }
    number += 1;
    // Early commands are preferred, because they may use up the initial state.
    const isSampled = rng.fraction() < COMPARED_BYTES / workBytes + 1 / number;
    // The earlier release cannot be corrected.
    if (!isSampled || replica.release !== custom) {
      replica.apply(step.command, context);
      continue;
    }
    const difference = applyAndCompare(replica, step.command, context);
    if (difference === null) continue;
    const description = replica.read(() => replica.machine.describe(step.command));
    return (
      `after command ${number}, \`${description}\`, ${difference}. The state in apply is a proxy; ` +
      'see "Differences from plain JavaScript" in the reference on state machines'
    );
  }
  return null;
}

function applyAndCompare(
  replica: ObservedMachine,
  command: Uint8Array,
  context: EntryContext,
): string | null {
  const before = runSteps((replica.machine as DefinedReplica).fork());
  const compareOn = (machine: DefinedReplica): string | null =>
    replica.change(() => compareOnce(replica.release, machine, command, context), true);
  const difference = compareOn(replica.machine as DefinedReplica);
  if (difference === null) return null;
  for (let count = 0; count < REPETITION_COUNT; count += 1)
    if (compareOn(runSteps(before.fork()) as DefinedReplica) !== difference) return null;
  return difference;
}

function compareOnce(
  release: SimulatedStateMachine,
  machine: DefinedReplica,
  command: Uint8Array,
  context: EntryContext,
): string | null {
  const plain = machine.applyToCopy(command, context);
  const { result } = machine.apply(command, context.index, context);
  const [found, expected] = [decodeOutcome(result), decodeOutcome(plain.result)];
  if ("rejection" in found && "rejection" in expected) return null;
  if ("rejection" in found || "rejection" in expected) {
    return contrast("the result", release.formatResult(result), release.formatResult(plain.result));
  }
  const pair =
    findDifference({ path: "state", left: machine.copyState(), right: plain.state }) ??
    findDifference({ path: "result", left: found.value, right: expected.value });
  return pair && contrast(pair.path, formatValue(pair.left), formatValue(pair.right));
}

function contrast(subject: string, found: string, expected: string): string {
  return `${subject} is ${found} on a node, but ${expected} on plain data`;
}
