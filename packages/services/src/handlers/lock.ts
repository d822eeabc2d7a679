/** Implements v3lockpb.Lock, in which the node waits in the lock's queue on the client's behalf. */
import type { ServiceHandlers } from "@raftarium/protocol/rpc";
import { KV } from "@raftarium/protocol/etcd";
import type { Lock } from "@raftarium/protocol/lock";
import { callInternally, coroutineHandler } from "../request-path/inner-call.ts";
import type { WaitQueues } from "./wait-queues.ts";

const NO_VALUE = new Uint8Array(0);

export function lockService(
  queues: WaitQueues,
  kv: ServiceHandlers<typeof KV>,
): ServiceHandlers<typeof Lock> {
  return {
    lock: coroutineHandler(function* ({ name, lease }, call) {
      const { header, key } = yield* queues.join(name, lease, NO_VALUE, call);
      return { header, key };
    }),
    unlock: coroutineHandler(function* ({ key }, call) {
      const { method } = KV;
      const { header } = yield* callInternally(method.deleteRange, kv.deleteRange, { key }, call);
      return { header };
    }),
  };
}
