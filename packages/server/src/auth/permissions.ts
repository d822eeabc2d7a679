/**
 * What each method needs once users have rights; docs/client-api.md says it to users. A method that isn't
 * here does not compile, and a service that isn't here is not served.
 */
import type { DescMethod, DescService, MessageShape } from "@bufbuild/protobuf";
import { NodeControlService } from "@raftarium/protocol/control";
import { Election } from "@raftarium/protocol/election";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  Watch,
} from "@raftarium/protocol/etcd";
import { Health } from "@raftarium/protocol/health";
import { Lock } from "@raftarium/protocol/lock";
import {
  MembershipService,
  RenewalService,
  SessionService,
  StateMachineService,
  TokenService,
} from "@raftarium/protocol/machine";
import { ObserverService } from "@raftarium/protocol/observer";

export type Need =
  /** Anybody may. */
  | "nobody"
  /** Every user may. */
  | "user"
  /** Only who has the role `root`. */
  | "root"
  /** It depends on the keys, and is found out where the request is carried out: see `rights.ts` of packages/kv. */
  | "rights";

type NeedOf<Method extends DescMethod> = Need | ((request: MessageShape<Method["input"]>) => Need);
type Needs<S extends DescService> = {
  readonly [Name in keyof S["method"]]: NeedOf<S["method"][Name]>;
};

const table = new Map<DescService, Readonly<Record<string, NeedOf<DescMethod>>>>();

function decide<S extends DescService>(service: S, needs: Needs<S>): void {
  table.set(service, needs as Readonly<Record<string, NeedOf<DescMethod>>>);
}

decide(KV, {
  range: "rights",
  rangeStream: "rights",
  put: "rights",
  deleteRange: "rights",
  txn: "rights",
  compact: "root",
});
decide(Watch, { watch: "rights" });
decide(Lease, {
  leaseGrant: "user",
  leaseRevoke: "rights",
  leaseKeepAlive: "rights",
  leaseTimeToLive: "rights",
  leaseLeases: "rights",
});
decide(RenewalService, { renew: "rights" });
decide(Lock, { lock: "rights", unlock: "rights" });
decide(Election, {
  campaign: "rights",
  proclaim: "rights",
  leader: "rights",
  observe: "rights",
  resign: "rights",
});
decide(Cluster, {
  memberAdd: "root",
  memberRemove: "root",
  memberUpdate: "root",
  memberPromote: "root",
  memberList: "user",
});
decide(Maintenance, {
  alarm: ({ action }) => (action === AlarmAction.GET ? "user" : "root"),
  status: "user",
  defragment: "root",
  hash: "root",
  hashKV: "root",
  snapshot: "root",
  moveLeader: "root",
  downgrade: "root",
});
decide(Auth, {
  // A client asks these before it has a token.
  authStatus: "nobody",
  authenticate: "nobody",
  authEnable: "root",
  authDisable: "root",
  userAdd: "root",
  // Of themselves and their own roles users may know.
  userGet: "rights",
  userList: "root",
  userDelete: "root",
  userChangePassword: "root",
  userGrantRole: "root",
  userRevokeRole: "root",
  roleAdd: "root",
  roleGet: "rights",
  roleList: "root",
  roleDelete: "root",
  roleGrantPermission: "root",
  roleRevokePermission: "root",
});
decide(TokenService, { listTokenUses: "root" });
// A write in a session needs what it would need without one.
decide(SessionService, { openSession: "user", closeSession: "user" });
decide(MembershipService, { setVoters: "root" });
// Only a cluster without the key-value machine has it, and that one has no users.
decide(StateMachineService, { propose: "root", query: "root" });
// It shows every key and value.
decide(ObserverService, { observe: "root", getProcess: "root" });
decide(NodeControlService, {
  configure: "root",
  step: "root",
  campaign: "root",
  transferLeadership: "root",
  copy: "root",
});
// A load balancer has no user.
decide(Health, { check: "nobody", watch: "nobody" });

/**
 * Gives what a request of this method needs.
 *
 * @throws Error if nobody decided it
 */
export function needOf(method: DescMethod): (request: unknown) => Need {
  const need = table.get(method.parent)?.[method.localName];
  if (need === undefined) {
    const name = `${method.parent.typeName}/${method.name}`;
    throw new Error(
      `cannot serve ${name}: expected what it needs in rights/needs.ts, found nothing`,
    );
  }
  return typeof need === "function" ? (request) => need(request as never) : () => need;
}
