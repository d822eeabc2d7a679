/** Decides which membership changes bring a cluster in line with its StatefulSet. */
import type { NodeId, RaftStatus } from "@raftarium/raft";
import { isSameAddress, membershipOf, type Raft } from "@raftarium/node";
import { ordinalAt, podNamesAt, type Pod, type PodMembership, type PodSettings } from "./pod.ts";

/** The fields of an apps/v1 StatefulSet that are used here. */
export interface StatefulSet {
  readonly spec: { readonly replicas?: number; readonly ordinals?: { readonly start?: number } };
}

/**
 * Returns true if the pod with this ordinal should remain a member. All pods remain members if the
 * StatefulSet was scaled to zero or deleted, because their volumes are kept.
 */
export function shouldRemainMember(ordinal: number, set: StatefulSet | null): boolean {
  if (set === null) return true;
  const { replicas = 1, ordinals } = set.spec;
  const first = ordinals?.start ?? 0;
  return replicas === 0 || (ordinal >= first && ordinal < first + replicas);
}

/**
 * Returns the next content of `member.json`, which follows the pods in the log. A founder has none
 * until its log has a durable entry, because a pod with a record never founds a cluster.
 */
export function podRecord(
  { set }: Pod,
  { id, durableIndex, configuration: { addresses } }: RaftStatus,
  known: PodMembership | null,
  peers: PodSettings["peers"],
): PodMembership | null {
  if (known === null) return durableIndex === 0 ? null : { id, peers, isFounder: true };
  // A log that lacks this node's addition is older than the record.
  if (known.id === null || !addresses[id]) return known;
  const members = Object.entries(addresses).filter(
    ([, address]) => ordinalAt(address, set) !== null,
  );
  return { ...known, peers: members.map(([key, address]) => ({ id: Number(key), address })) };
}

export type JoinStep =
  | { readonly kind: "add" }
  | { readonly kind: "remove" | "start"; readonly id: NodeId };

/**
 * Returns the next step of a pod that is no member.
 *
 * @param members the result of a linearizable read
 * @param hasRequestedAddition true if this process has performed an `add` step, with any outcome
 */
export function nextJoinStep(
  address: string,
  members: PodSettings["peers"],
  hasRequestedAddition: boolean,
): JoinStep {
  const [name = ""] = podNamesAt(address);
  const own = members.find((member) => podNamesAt(member.address).includes(name));
  if (own === undefined) return { kind: "add" };
  // A member that an earlier process added may have acknowledged entries that this volume lacks.
  const isOwnAddition = hasRequestedAddition && own.address === address;
  return { kind: isOwnAddition ? "start" : "remove", id: own.id };
}

/**
 * - `remove`: The pod requests its member's removal. Unless that succeeds, it lists the members again.
 * - `forget`: The removal is committed, so the pod gives up its id and its data.
 * - `keep`: The member runs elsewhere, and the volume is a copy. The pod exits without a change.
 */
export type LeaveStep = "remove" | "forget" | "keep";

/**
 * Returns the next step of a pod that was scaled down.
 *
 * @param members the result of a linearizable read
 */
export function nextLeaveStep(
  address: string,
  node: Pick<Raft, "status" | "senderTo">,
  members: PodSettings["peers"],
): LeaveStep {
  const { id, configuration } = node.status();
  const member = members.find((one) => one.id === id);
  if (member === undefined) return "forget";
  // The log may have another spelling of the pod's address, at which this process was reached.
  const confirmed = node.senderTo(id).unlisted === true ? "" : configuration.addresses[id];
  return isSameAddress(member.address, confirmed || address) ? "remove" : "keep";
}

/**
 * Returns the next step of a running pod, or null if there is none.
 * - `list`: The pod reads the members' ids linearizably, and calls this function again with them.
 * - `promote`: The pod requests its promotion.
 * - `rejoin`: The pod exits, and joins as a new member at its next start.
 * - `warn`: The pod asks the operator to delete its volume.
 */
export function nextPodStep(
  status: RaftStatus,
  memberIds?: readonly NodeId[],
): "list" | "promote" | "rejoin" | "warn" | null {
  const membership = membershipOf(status);
  if (membership === "removed" || membership === "forgotten") return "rejoin";
  const isVoter = membership === "voter";
  if (status.exclusion !== undefined || (isVoter && status.leaderId !== null)) return null;
  // A removed node may know no current voter that could tell it of its removal.
  if (memberIds === undefined) return "list";
  // A voter keeps its data, because the list could come from a second cluster.
  if (!memberIds.includes(status.id)) return isVoter ? "warn" : "rejoin";
  return membership === "learner" ? "promote" : null;
}

/** Returns the pods that do not respond to this leader. It removes those that were scaled down. */
export function silentPods(
  { role, progress, configuration }: RaftStatus,
  { set }: Pod,
): { readonly nodeId: NodeId; readonly ordinal: number }[] {
  if (role !== "leader") return [];
  return progress.flatMap(({ nodeId, recentlyActive }) => {
    const ordinal = ordinalAt(configuration.addresses[nodeId] ?? "", set);
    return recentlyActive || ordinal === null ? [] : [{ nodeId, ordinal }];
  });
}
