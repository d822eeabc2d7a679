/**
 * Implements raftarium.machine.v1.MembershipService, which replaces the set of voters in one
 * change.
 */
import type { MessageShape } from "@bufbuild/protobuf";
import { Status, type ServiceHandlers } from "@raftarium/protocol/rpc";
import type { Configuration, NodeId } from "@raftarium/node";
import { MembershipService } from "@raftarium/protocol/machine";
import { nodeIdOfMember } from "./cluster.ts";
import { failed } from "../base/errors.ts";
import { RESTART_ADVICE, LEARNER_NOT_READY_MESSAGE, memberChangeHandler } from "./member-change.ts";
import type { MembershipApi, PlannedChange } from "./member-change.ts";
import type { WritePath } from "../request-path/writes.ts";

const { setVoters } = MembershipService.method;
type SetVotersRequest = MessageShape<typeof setVoters.input>;

/** A learner that lags by more entries than this would delay every commit as a voter. */
const LAG_ENTRIES_MAX = 1000;

export function membershipService(
  node: MembershipApi,
  writes: WritePath,
  clusterName: string,
): ServiceHandlers<typeof MembershipService> {
  const plan = (
    configuration: Configuration,
    call: { readonly request: SetVotersRequest },
  ): PlannedChange => planVoters(node, configuration, call.request);
  return {
    setVoters: memberChangeHandler(node, writes, setVoters, plan, () => ({})),
    getClusterName: (_call, done) => done(null, { name: clusterName }),
  };
}

function planVoters(
  node: MembershipApi,
  configuration: Configuration,
  { nodeIds }: SetVotersRequest,
): PlannedChange {
  const voters: NodeId[] = [];
  for (const id of nodeIds) {
    const nodeId = nodeIdOfMember(configuration, id);
    if (!voters.includes(nodeId)) voters.push(nodeId);
  }
  if (voters.length === 0) {
    const text = "cannot set the voters: expected at least one member, got none";
    throw failed(Status.INVALID_ARGUMENT, text);
  }
  if (voters.some((nodeId) => lagsBehind(node, nodeId))) {
    throw failed(Status.FAILED_PRECONDITION, LEARNER_NOT_READY_MESSAGE);
  }
  const members = [...configuration.voters, ...configuration.learners];
  const learners = members.filter((nodeId) => !voters.includes(nodeId));
  const { addresses } = configuration;
  const change = { kind: "replace", voters, learners, addresses } as const;
  return { change, voters, advice: RESTART_ADVICE };
}

/**
 * Returns true if this node is the leader and the learner lags too far. Followers leave the check
 * to the leader.
 */
function lagsBehind(node: MembershipApi, nodeId: NodeId): boolean {
  const { role, lastIndex, progress, configuration } = node.status();
  if (role !== "leader" || !configuration.learners.includes(nodeId)) return false;
  const known = progress.find((peer) => peer.nodeId === nodeId);
  return known?.state !== "replicate" || lastIndex - known.matchIndex > LAG_ENTRIES_MAX;
}
