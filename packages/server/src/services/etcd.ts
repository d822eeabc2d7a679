/**
 * Registers the etcd services that need the key-value store: KV, Watch, Lease, Lock, Election and
 * Auth.
 */
import type { DescService } from "@bufbuild/protobuf";
import { Standing } from "@raftarium/kv";
import { Auth, KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Election } from "@raftarium/protocol/election";
import type { ServiceHandlers } from "@raftarium/grpc";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService, TokenService } from "@raftarium/protocol/machine";
import { TokenSync } from "../auth/token-sync.ts";
import { AuthService, withoutUsers } from "./auth.ts";
import { electionService } from "./election.ts";
import { HistoryKeeper } from "./auto-compaction.ts";
import type { ServiceHost } from "../rpc/host.ts";
import { kvService, type KvServiceParts } from "./kv.ts";
import { LeaseService } from "./lease.ts";
import { Lines } from "./wait-queues.ts";
import { lockService } from "./lock.ts";
import { notServed } from "./not-served.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";
import { WatchService } from "./watch.ts";

export const KV_SERVICES = [KV, Watch, Lease, Lock, Election, Auth] as const;

export type Serve = <S extends DescService>(service: S, handlers: ServiceHandlers<S>) => void;

/**
 * Registers the services, and returns a function that stops them.
 *
 * @param serve registers a service that also accepts forwarded requests
 * @param serveLocally registers a service that every node serves itself
 */
export function serveKv(
  parts: KvServiceParts & { readonly host: ServiceHost },
  serve: Serve,
  serveHere: Serve,
): () => void {
  const kv = kvService(parts);
  const watching = new WatchService(parts);
  const leases = new LeaseService(parts);
  const keeper = new HistoryKeeper(parts.hosted.machine, parts.host.historyMsMin);
  const { host, hosted } = parts;
  const stopKeeping = host.onTimeAdvance(() => keeper.look(host.clusterMs()));
  const standing = new Standing({
    ...hosted,
    lessor: leases.lessor,
    streams: watching.streams,
    observing: host.observing,
    viewsSent: host.viewsSent ?? (() => 0),
  });
  host.pollWhileObserved?.(() => standing.look());
  const lines = new Lines(kv, leases.handlers, watching.watches);
  const tokenSync = new TokenSync(parts.requests.askers.tokens, hosted, host);
  serve(TokenService, tokenSync.handlers);
  serve(KV, kv);
  serve(Lease, leases.handlers);
  serve(RenewalService, leases.renewals);
  serve(Auth, new AuthService(parts).handlers);
  serveHere(Watch, watching.handlers);
  serveHere(Lock, lockService(lines, kv));
  serveHere(Election, electionService(lines));
  return () => {
    stopKeeping();
    tokenSync.close();
    lines.close();
    watching.close();
    leases.close();
  };
}

export function refuseKv(serve: Serve, headers: ResponseHeaders): () => void {
  const reason = "this cluster runs a custom state machine: use StateMachineService";
  for (const service of [KV, Watch, Lease, Lock, Election] as const) {
    serve(service, notServed(service, reason));
  }
  serve(Auth, withoutUsers(headers, reason));
  return () => undefined;
}
