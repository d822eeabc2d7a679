/**
 * Implements raftarium.machine.v1.MembershipService, which replaces the set of voters in one
 * change.
 */
import type { MessageShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import type { Configuration, NodeId } from "@raftarium/node";
import type { ServiceHandlers } from "@raftarium/grpc";
import { MembershipService } from "@raftarium/protocol/machine";
import { memberOf } from "./cluster.ts";
import { failed } from "../base/errors.ts";
import { BRING_BACK, NOT_IN_SYNC, changing } from "./member-change.ts";
import type { MembershipApi, Planned } from "./member-change.ts";
import type { Writes } from "../rpc/writes.ts";

const { setVoters } = MembershipService.method;
type Asked = MessageShape<typeof setVoters.input>;

/** A learner that lags by more entries than this would delay every commit as a voter. */
const BEHIND_MAX = 1000;

export function membershipService(
  node: MembershipApi,
  writes: Writes,
): ServiceHandlers<typeof MembershipService> {
  const plan = (configuration: Configuration, call: { readonly request: Asked }): Planned =>
    changeTo(node, configuration, call.request);
  return { setVoters: changing(node, writes, setVoters, plan, () => ({})) };
}

function changeTo(node: MembershipApi, configuration: Configuration, { nodeIds }: Asked): Planned {
  const voters: NodeId[] = [];
  for (const id of nodeIds) {
    const nodeId = memberOf(configuration, id);
    if (!voters.includes(nodeId)) voters.push(nodeId);
  }
  if (voters.length === 0) {
    const text = "cannot set the voters: expected at least one member, got none";
    throw failed(Status.INVALID_ARGUMENT, text);
  }
  if (voters.some((nodeId) => lagsBehind(node, nodeId))) {
    throw failed(Status.FAILED_PRECONDITION, NOT_IN_SYNC);
  }
  const members = [...configuration.voters, ...configuration.learners];
  const learners = members.filter((nodeId) => !voters.includes(nodeId));
  const { addresses } = configuration;
  const change = { kind: "replace", voters, learners, addresses } as const;
  return { change, voters, advice: BRING_BACK };
}

/**
 * Returns true if this node is the leader and the learner lags too far. Followers leave the check
 * to the leader.
 */
function lagsBehind(node: MembershipApi, nodeId: NodeId): boolean {
  const { role, lastIndex, progress, configuration } = node.status();
  if (role !== "leader" || !configuration.learners.includes(nodeId)) return false;
  const known = progress.find((peer) => peer.nodeId === nodeId);
  return known?.state !== "replicate" || lastIndex - known.matchIndex > BEHIND_MAX;
}
