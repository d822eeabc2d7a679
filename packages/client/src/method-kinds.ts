/** Decides whether a call writes, which determines its retries and its outcome. */
import type { DescMethod } from "@bufbuild/protobuf";
import type { CallKind } from "@raftarium/client-core";
import { AlarmRequest_AlarmAction, type AlarmRequest } from "@raftarium/protocol/etcd";

/** The unary methods without effects. Names spare a program from loading every descriptor. */
export const READING_METHODS: Readonly<Record<string, readonly string[]>> = {
  "etcdserverpb.KV": ["Range"],
  "etcdserverpb.Lease": ["LeaseTimeToLive", "LeaseLeases"],
  "etcdserverpb.Cluster": ["MemberList"],
  "etcdserverpb.Maintenance": ["Status", "Hash", "HashKV"],
  "etcdserverpb.Auth": ["AuthStatus", "Authenticate", "UserGet", "UserList", "RoleGet", "RoleList"],
  "v3electionpb.Election": ["Leader"],
  "grpc.health.v1.Health": ["Check"],
  "raftarium.machine.v1.StateMachineService": ["Query"],
  "raftarium.machine.v1.MembershipService": ["GetClusterName"],
  "raftarium.observer.v1.ObserverService": ["GetProcess", "ListCommands"],
  "raftarium.playground.v1.PlaygroundService": ["GetCluster", "ListClients"],
};

/** A symbol keeps this option out of a program's reach, because a wrong kind applies a write twice. */
const KIND = Symbol("kind");

/** Returns options for a caller that knows more than the method tells, such as a session. */
export function withKind<Options extends object>(kind: CallKind, options: Options): Options {
  return { ...options, [KIND]: kind };
}

/** An unknown method counts as a write, which is never sent again once it may have taken effect. */
export function classifyCall(
  { parent, name }: DescMethod,
  request: object,
  options: object,
): CallKind {
  if (KIND in options) return options[KIND] as CallKind;
  if (parent.typeName === "etcdserverpb.Maintenance" && name === "Alarm") {
    const { action = AlarmRequest_AlarmAction.GET } = request as Partial<AlarmRequest>;
    return action === AlarmRequest_AlarmAction.GET ? "read" : "write";
  }
  return READING_METHODS[parent.typeName]?.includes(name) === true ? "read" : "write";
}
