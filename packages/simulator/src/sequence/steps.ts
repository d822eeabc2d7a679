/** A sequence as plain data, which can be replayed, reduced and sent to another thread. */
import type { Violation } from "@raftarium/checker";

/** The values from which a step's context is built. Removing other steps does not change them. */
export interface StepContext {
  readonly index: number;
  readonly term: number;
  readonly timeMs: number;
  /** Determines the context's random numbers, together with the index. */
  readonly randomSeed: number;
}

export type SequenceStep =
  | {
      readonly kind: "command";
      readonly command: Uint8Array;
      readonly context: StepContext;
      /** True if a snapshot is open during the command, and the states are compared after it. */
      readonly isObserved: boolean;
    }
  /** The second replica restores a snapshot, from its initial state or from an earlier one. */
  | { readonly kind: "restart" | "catch-up" }
  /** The second replica restarts with the new release. */
  | { readonly kind: "deploy" }
  /** Both replicas get the new release, and migrate if it has a later version. */
  | { readonly kind: "upgrade"; readonly context: StepContext };

export interface Sequence {
  /** Determines the replicas' virtual hosts and the compared queries. */
  readonly seed: number;
  /** True if the commands are those of a cluster's run, whose checks of an upgrade are stricter. */
  readonly isFromCluster: boolean;
  readonly steps: readonly SequenceStep[];
}

/** A sequence that ends with a violation. */
export interface SequenceFailure extends Sequence {
  readonly violation: Violation;
}

export function commandCountOf(steps: readonly SequenceStep[]): number {
  return steps.filter(({ kind }) => kind === "command").length;
}

/**
 * Returns true if two violations have the same invariant, and exceptions also the same message.
 * Removing a command often makes a later one throw for an unrelated reason.
 */
export function isSameFailure(found: Violation | null, expected: Violation): found is Violation {
  if (found?.invariant !== expected.invariant) return false;
  return found.invariant !== "no crash of its own" || errorOf(found) === errorOf(expected);
}

function errorOf({ explanation }: Violation): string | undefined {
  return /\w*Error: [^[{]*/.exec(explanation)?.[0].replaceAll(/\d+/g, "N");
}
