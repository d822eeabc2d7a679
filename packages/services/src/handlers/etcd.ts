/**
 * Registers the etcd services that need the key-value store: KV, Watch, Lease, Lock, Election and
 * Auth.
 */
import type { DescService } from "@bufbuild/protobuf";
import { ClientStateReporter } from "@raftarium/kv";
import { Auth, KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Election } from "@raftarium/protocol/election";
import type { ServiceHandlers } from "@raftarium/protocol/rpc";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService, TokenService } from "@raftarium/protocol/machine";
import { TokenSync } from "./token-sync.ts";
import { AuthService, disabledAuthService } from "./auth.ts";
import { electionService } from "./election.ts";
import { startRetention } from "./auto-compaction.ts";
import { kvService, type KvServiceParts } from "./kv.ts";
import { LeaseService } from "./lease.ts";
import { WaitQueues } from "./wait-queues.ts";
import { lockService } from "./lock.ts";
import { unimplementedService } from "./unimplemented.ts";
import type { FailoverChecks } from "../request-path/require-leader.ts";
import type { ResponseHeaders } from "../request-path/response-headers.ts";
import { StreamBudget } from "../request-path/stream-budget.ts";
import { WatchService } from "./watch.ts";

export const KV_SERVICES = [KV, Watch, Lease, Lock, Election, Auth] as const;

export type RegisterService = <S extends DescService>(
  service: S,
  handlers: ServiceHandlers<S>,
) => void;

/**
 * Registers the services, and returns a function that stops them.
 *
 * @param serve registers a service that also accepts forwarded requests
 * @param serveLocally registers a service that every node serves itself
 */
export function serveKv(
  parts: KvServiceParts & FailoverChecks,
  serve: RegisterService,
  serveLocally: RegisterService,
): () => void {
  const kv = kvService(parts);
  const streamBudget = new StreamBudget(parts.requests.backpressure);
  const watchService = new WatchService({ ...parts, streamBudget });
  const leases = new LeaseService(parts);
  const { host, hosted } = parts;
  const stopRetention = startRetention(parts);
  const clientState = new ClientStateReporter({
    ...hosted,
    lessor: leases.lessor,
    streams: watchService.streams,
    observing: host.observing,
    viewsSent: host.viewsSent ?? (() => 0),
  });
  host.pollWhileObserved?.(() => clientState.poll());
  const queues = new WaitQueues(kv, leases.handlers, watchService.watches, host, parts);
  const tokenSync = new TokenSync(parts.requests.authenticator.tokens, hosted, host);
  serve(TokenService, tokenSync.handlers);
  serve(KV, kv);
  serve(Lease, leases.handlers);
  serve(RenewalService, leases.renewals);
  serve(Auth, new AuthService(parts).handlers);
  serveLocally(Watch, watchService.handlers);
  serveLocally(Lock, lockService(queues, kv));
  serveLocally(Election, electionService(queues, streamBudget));
  return () => {
    stopRetention();
    tokenSync.close();
    queues.close();
    watchService.close();
    leases.close();
  };
}

export function serveKvAsUnimplemented(
  serve: RegisterService,
  headers: ResponseHeaders,
): () => void {
  const reason = "this cluster runs a custom state machine: use StateMachineService";
  for (const service of [KV, Watch, Lease, Lock, Election] as const) {
    serve(service, unimplementedService(service, reason));
  }
  serve(Auth, disabledAuthService(headers, reason));
  return () => undefined;
}
