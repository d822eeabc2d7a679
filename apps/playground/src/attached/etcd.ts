/**
 * Builds node views from the status API of a real etcd cluster: leader, term, indexes, database
 * size and alarms. etcd does not expose messages, votes, timers or log entries, so none are shown.
 */
import type { DescMessage, DescMethodUnary, MessageShape } from "@bufbuild/protobuf";
import { EMPTY_NODE, type NodeView } from "@raftarium/observer";
import { Cluster, Maintenance, type Member, type StatusResponse } from "@raftarium/protocol/etcd";

/** Calls a method of one node with an empty request. */
export type EtcdUnaryCall = <I extends DescMessage, O extends DescMessage>(
  method: DescMethodUnary<I, O>,
) => Promise<MessageShape<O>>;

/** The result of probing one etcd member. */
export interface EtcdProbeResult {
  readonly kind: "etcd";
  readonly memberId: bigint;
  readonly members: readonly Member[];
  readonly status: StatusResponse;
}

export async function probeEtcd(query: EtcdUnaryCall): Promise<EtcdProbeResult> {
  const { header, members } = await query(Cluster.method.memberList);
  const status = await query(Maintenance.method.status);
  return { kind: "etcd", memberId: header?.memberId ?? 0n, members, status };
}

/**
 * Maps etcd's 64-bit member ids to node ids that count from 1, in the order of the member names.
 */
export class EtcdNodeIds {
  readonly #nodeIds = new Map<bigint, number>();

  /** Assigns the next node ids to the members that have none yet. */
  assign(members: readonly Member[]): void {
    const sorted = members.toSorted((one, other) => one.name.localeCompare(other.name));
    for (const { ID } of sorted)
      if (!this.#nodeIds.has(ID)) this.#nodeIds.set(ID, this.#nodeIds.size + 1);
  }

  /** Returns the node id of a member, or 0 if the member is unknown. */
  of(memberId: bigint): number {
    return this.#nodeIds.get(memberId) ?? 0;
  }
}

/** Returns the client address of each member. */
export function memberClientAddresses(
  members: readonly Member[],
  nodeIds: EtcdNodeIds,
): readonly { readonly nodeId: number; readonly address: string }[] {
  return members.flatMap(({ ID, clientURLs }) =>
    clientURLs.slice(0, 1).map((url) => ({ nodeId: nodeIds.of(ID), address: new URL(url).host })),
  );
}

export function viewOfEtcd(
  { memberId, members, status }: EtcdProbeResult,
  nodeIds: EtcdNodeIds,
): NodeView {
  const idsOf = (learners: boolean) =>
    members.filter(({ isLearner }) => isLearner === learners).map(({ ID }) => nodeIds.of(ID));
  const isLeader = status.leader === memberId;
  // The commit index is the only log position that etcd reports.
  const index = Number(status.raftIndex);
  return {
    ...EMPTY_NODE,
    nodeId: nodeIds.of(memberId),
    role: isLeader ? "leader" : status.isLearner ? "learner" : "follower",
    term: Number(status.raftTerm),
    leaderId: nodeIds.of(status.leader) || null,
    commitIndex: index,
    lastIndex: index,
    durableIndex: index,
    firstIndex: index + 1,
    snapshotIndex: index,
    appliedIndex: Math.min(index, Number(status.raftAppliedIndex)),
    configuration: {
      ...EMPTY_NODE.configuration,
      voters: idsOf(false),
      learners: idsOf(true),
    },
    diskBytes: Number(status.dbSize),
  };
}
