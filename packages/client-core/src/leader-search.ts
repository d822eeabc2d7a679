/**
 * Finds the endpoint for a write that a node without a leader has refused. That node may be cut off,
 * or only in an election. Trying the endpoints in turn would use up the write's attempts during an
 * election, and could send it to the silent former leader, which makes its outcome unknown.
 */
import type { DescMethod, DescService, MessageInitShape } from "@bufbuild/protobuf";
import { Election } from "@raftarium/protocol/election";
import { Auth, Cluster, KV, Lease, type TxnRequestSchema } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import {
  MembershipService,
  SessionService,
  StateMachineService,
} from "@raftarium/protocol/machine";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { spawn, waitFor, type Coroutine } from "./coroutine.ts";
import { onAbort, type Controller, type Signal } from "./signal.ts";
import type { AttemptError, Outcome } from "./outcome.ts";

/** The services whose writes go through the log. Lease renewals are hedged instead. */
const REPLICATED_SERVICES = new Set<DescService>([
  KV,
  Lease,
  Lock,
  Election,
  Auth,
  Cluster,
  MembershipService,
  SessionService,
  StateMachineService,
]);

/** Returns true for a call that waits for as long as another client holds a lock or leadership. */
export function waitsInQueue(method: DescMethod): boolean {
  return method === Lock.method.lock || method === Election.method.campaign;
}

/**
 * Returns false for a call that a node can serve alone, although it is sent as a write, and for a wait
 * in a queue, which `hasleader` would end during a long outage.
 */
export function needsLeader(method: DescMethod, message: object): boolean {
  if (waitsInQueue(method)) return false;
  if (method !== KV.method.txn) return REPLICATED_SERVICES.has(method.parent);
  const { success = [], failure = [] } = message as MessageInitShape<typeof TxnRequestSchema>;
  return ![...success, ...failure].every(
    ({ request }) => request?.case === "requestRange" && request.value.serializable === true,
  );
}

/** Recognizes the refusal of a request with `hasleader`, which etcd sends without an outcome. */
export function isRefusedWithoutLeader({ details, trailers }: AttemptError): boolean {
  return details === "etcdserver: no leader" && trailers[OUTCOME_HEADER] !== "unknown";
}

interface LeaderSearch {
  readonly endpoints: readonly string[];
  /** The index of the endpoint that refused the write. */
  readonly refusedAt: number;
  /** Cancels the reads that remain when the search ends. */
  readonly controller: Controller;
  readonly signal: Signal | undefined;
  /** Makes a linearizable read, which waits until the node has a leader with a quorum. */
  readonly read: (endpoint: string, signal: Signal) => Coroutine<Outcome<unknown>>;
}

/**
 * Reads at all endpoints, and returns the index of the first that succeeds. Returns null if the
 * refusing node gives up first, so the search lasts no longer than the write would have waited there.
 */
export function* findEndpointWithLeader({
  endpoints,
  refusedAt,
  controller,
  signal,
  read,
}: LeaderSearch): Coroutine<number | null> {
  const stopListening = onAbort([signal], () => controller.abort());
  try {
    return yield* waitFor<number | null>((resolve, reject) => {
      for (const [index, endpoint] of endpoints.entries()) {
        const finish = ({ outcome }: Outcome<unknown>): void => {
          if (outcome === "ok") resolve(index);
          else if (index === refusedAt) resolve(null);
        };
        spawn(read(endpoint, controller.signal), finish, reject);
      }
    });
  } finally {
    stopListening();
    controller.abort();
  }
}
