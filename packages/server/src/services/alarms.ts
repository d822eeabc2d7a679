/**
 * Implements etcd's alarms, which `etcdctl endpoint health` and `alarm list` query. The only alarm
 * is NOSPACE, for a full disk. The leader knows the alarms of all members, and a follower only its
 * own.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import type { NodeId, RaftStatus } from "@raftarium/node";
import { AlarmRequest_AlarmAction as Action, AlarmType } from "@raftarium/protocol/etcd";
import type { AlarmMemberSchema, AlarmRequest } from "@raftarium/protocol/etcd";
import type { StatusError } from "@raftarium/grpc";
import { failed } from "../base/errors.ts";
import type { ServiceHost } from "../rpc/host.ts";

type Alarm = MessageInitShape<typeof AlarmMemberSchema>;

/** Returns the members whose disks are known to be full. */
export function fullDisks(
  { nodeId: ownId, diskFull }: Pick<ServiceHost, "nodeId" | "diskFull">,
  { progress }: Pick<RaftStatus, "progress">,
): NodeId[] {
  const others = progress.filter((peer) => peer.diskFull === true).map(({ nodeId }) => nodeId);
  return [...(diskFull() ? [ownId] : []), ...others].toSorted((left, right) => left - right);
}

/**
 * Returns the active alarms that match the request, or an error if the request cannot be honoured.
 */
export function alarmsOf(full: readonly NodeId[], request: AlarmRequest): Alarm[] | StatusError {
  const { action, memberID, alarm } = request;
  if (
    !Object.values<number>(Action).includes(action) ||
    !Object.values<number>(AlarmType).includes(alarm)
  ) {
    const text = `raftarium: expected an alarm action and type of 0 to 2, got ${action} and ${alarm}`;
    return failed(Status.INVALID_ARGUMENT, text);
  }
  if (action === Action.ACTIVATE) {
    const text =
      "cannot raise an alarm: a node raises its own alarms, and clears them when the cause is gone";
    return failed(Status.UNIMPLEMENTED, text);
  }
  const includesNoSpace = alarm === AlarmType.NONE || alarm === AlarmType.NOSPACE;
  const matching = full.filter(
    (id) => includesNoSpace && (memberID === 0n || memberID === BigInt(id)),
  );
  if (action === Action.DEACTIVATE && matching.length > 0) {
    const text =
      `cannot clear the alarm: the disk of node ${matching.join(", ")} is still full; ` +
      "free some space there, or delete keys and compact, and the alarm clears automatically";
    return failed(Status.FAILED_PRECONDITION, text);
  }
  return matching.map((id) => ({ memberID: BigInt(id), alarm: AlarmType.NOSPACE }));
}

/** Formats the alarms for the `errors` field of Status, as etcd does. */
export function alarmTexts(full: readonly NodeId[]): string[] {
  return full.map((id) => `memberID:${id} alarm:NOSPACE`);
}
