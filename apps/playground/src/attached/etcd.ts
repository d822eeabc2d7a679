/**
 * Members of a real etcd cluster, as far as etcd reports it: who leads which term, how far each has come, how much
 * it stores, and alarms. It has no word for messages, votes, timers and entries, so none are shown.
 */
import type { DescMessage, DescMethodUnary, MessageShape } from "@bufbuild/protobuf";
import { BLANK_NODE, type NodeView } from "@raftarium/observer";
import { Cluster, Maintenance, type Member, type StatusResponse } from "@raftarium/protocol/etcd";

/** Calls a method of one node with an empty request. */
export type Query = <I extends DescMessage, O extends DescMessage>(
  method: DescMethodUnary<I, O>,
) => Promise<MessageShape<O>>;

/** What one member answered. */
export interface EtcdSight {
  readonly kind: "etcd";
  readonly memberId: bigint;
  readonly members: readonly Member[];
  readonly status: StatusResponse;
}

export async function lookAtEtcd(query: Query): Promise<EtcdSight> {
  const { header, members } = await query(Cluster.method.memberList);
  const status = await query(Maintenance.method.status);
  return { kind: "etcd", memberId: header?.memberId ?? 0n, members, status };
}

/** etcd's ids have twenty digits; the page counts from 1, in the order of the members' names. */
export class EtcdNumbers {
  readonly #numbers = new Map<bigint, number>();

  /** Whoever joins later gets the next number. */
  learn(members: readonly Member[]): void {
    const named = members.toSorted((one, other) => one.name.localeCompare(other.name));
    for (const { ID } of named)
      if (!this.#numbers.has(ID)) this.#numbers.set(ID, this.#numbers.size + 1);
  }

  /** 0: nobody. */
  of(memberId: bigint): number {
    return this.#numbers.get(memberId) ?? 0;
  }
}

/** Where clients reach the members. */
export function addressesOf(
  members: readonly Member[],
  numbers: EtcdNumbers,
): readonly { readonly nodeId: number; readonly address: string }[] {
  return members.flatMap(({ ID, clientURLs }) =>
    clientURLs.slice(0, 1).map((url) => ({ nodeId: numbers.of(ID), address: new URL(url).host })),
  );
}

export function viewOfEtcd(
  { memberId, members, status }: EtcdSight,
  numbers: EtcdNumbers,
): NodeView {
  const idsOf = (learners: boolean) =>
    members.filter(({ isLearner }) => isLearner === learners).map(({ ID }) => numbers.of(ID));
  const isLeader = status.leader === memberId;
  // Of its log it says how far that is committed.
  const index = Number(status.raftIndex);
  return {
    ...BLANK_NODE,
    nodeId: numbers.of(memberId),
    role: isLeader ? "leader" : status.isLearner ? "learner" : "follower",
    term: Number(status.raftTerm),
    leaderId: numbers.of(status.leader) || null,
    commitIndex: index,
    lastIndex: index,
    durableIndex: index,
    firstIndex: index + 1,
    snapshotIndex: index,
    appliedIndex: Math.min(index, Number(status.raftAppliedIndex)),
    configuration: { ...BLANK_NODE.configuration, voters: idsOf(false), learners: idsOf(true) },
    diskBytes: Number(status.dbSize),
  };
}
