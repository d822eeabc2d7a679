/** Admits membership changes and reports their progress, for real and simulated clusters alike. */
import { formatList, type BodyOf } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { NODES_MAX } from "./limits.ts";

export interface MembershipState {
  /** The voters according to the leader, or undefined if there is no leader. */
  readonly voters: readonly NodeId[] | undefined;
  /** The number of nodes, including those that are being added. */
  readonly nodeCount: number;
  /** Returns true if the node is running and is not excluded from the cluster. */
  readonly isAvailable: (nodeId: NodeId) => boolean;
}

export type MembershipChange =
  | { readonly kind: "add" }
  | { readonly kind: "remove"; readonly nodeId: NodeId }
  | { readonly kind: "set-voters" };

/** Returns the reason why a change must not begin, with the remedy, or null if it may. */
export function findMembershipRefusal(
  change: MembershipChange,
  { voters, nodeCount, isAvailable }: MembershipState,
): string | null {
  if (voters === undefined) {
    return "expected a leader that a majority follows, but there is none; wait for an election, heal the network, or restart nodes";
  }
  if (change.kind === "add" && nodeCount >= NODES_MAX)
    return `expected at most ${NODES_MAX} nodes, and there are ${nodeCount}; remove one first`;
  if (change.kind !== "remove") return null;
  const remaining = voters.filter((voter) => voter !== change.nodeId);
  if (remaining.length === 0)
    return "expected another voter to remain, but it is the only one; add a node first";
  const { length: availableCount } = remaining.filter(isAvailable);
  if (availableCount * 2 > remaining.length) return null;
  return (
    `expected a majority of the remaining voters (${formatList(remaining)}) to be running, ` +
    `found ${availableCount} of ${remaining.length}; restart the others first`
  );
}

/** Describes a change that has timed out, and may still commit. */
export function formatUnknownOutcome(operation: string): string {
  return `the request to ${operation} has an unknown outcome: no majority has confirmed it`;
}

/** Reports that an operation such as "remove node 3" has begun. Returns a function that ends it. */
export type BeginChange = (operation: string) => () => void;

/** Keeps the list of the changes in progress, and emits it whenever it changes. */
export function trackPendingChanges(
  emit: (body: BodyOf<"membership-pending">) => void,
): BeginChange {
  const pending = new Map<object, string>();
  const publish = (): void =>
    emit({ kind: "membership-pending", operations: [...pending.values()] });
  return (operation) => {
    const key = {};
    pending.set(key, operation);
    publish();
    return () => {
      if (pending.delete(key)) publish();
    };
  };
}
