/** Implements v3electionpb.Election. The first client in an election's wait queue is its leader. */
import { Status, encodeMessage, toRpcError } from "@raftarium/protocol/rpc";
import type { Call, ServiceHandlers } from "@raftarium/protocol/rpc";
import { Election, type LeaderKey } from "@raftarium/protocol/election";
import { queueRange, updateEntry } from "@raftarium/kv";
import { failed } from "../base/errors.ts";
import type { StreamAccount, StreamBudget } from "../request-path/stream-budget.ts";
import type { WaitQueues } from "./wait-queues.ts";
import { spawn, waitFor, type Coroutine } from "@raftarium/client-core";
import { coroutineHandler } from "../request-path/inner-call.ts";

export function electionService(
  queues: WaitQueues,
  budget: StreamBudget,
): ServiceHandlers<typeof Election> {
  return {
    campaign: coroutineHandler(function* ({ name, lease: given, value }, call) {
      const entry = yield* queues.join(name, given, value, call);
      const { header, key, createRevision, lease } = entry;
      return { header, leader: { name, key, rev: BigInt(createRevision), lease } as LeaderKey };
    }),
    proclaim: coroutineHandler(function* ({ leader, value }, call) {
      if (leader === undefined) throw NO_KEY;
      const { key, rev, lease } = leader;
      const entry = { key, createRevision: Number(rev), lease };
      const { succeeded, header } = yield* queues.txn(updateEntry(entry, value), call);
      if (!succeeded) throw failed(Status.UNKNOWN, "election: not leader");
      return { header };
    }),
    leader: coroutineHandler(function* ({ name }, call) {
      const { kvs, header } = yield* queues.first(name, call);
      if (kvs.length === 0) throw failed(Status.UNKNOWN, "election: no leader");
      return { header, kv: kvs[0] };
    }),
    observe(call) {
      const observing = observe(queues, call.request.name, call, budget.open(call));
      spawn(queues.unlessMoved(call, observing), undefined, (error) => {
        if (!call.cancelled) call.end(toRpcError(error));
      });
    },
    resign: coroutineHandler(function* ({ leader }, call) {
      if (leader === undefined) throw NO_KEY;
      const entry = { key: leader.key, createRevision: Number(leader.rev) };
      const { header } = yield* queues.leave(entry, call);
      return { header };
    }),
  };
}

/**
 * Sends each new leader of an election until the call ends. A slow client skips to the latest leader
 * instead of having every change buffered.
 */
function* observe(
  queues: WaitQueues,
  name: Uint8Array,
  call: Call,
  account: StreamAccount,
): Coroutine {
  let sentRevision = 0n;
  let isBlocked = false;
  let resume: (() => void) | undefined;
  const unblock = (): void => {
    isBlocked = false;
    resume?.();
  };
  call.onClose(unblock);
  // This is a function of its own so that the leader's value is not retained during the waits. It
  // returns the revision that it read, or null if the budget refused the response.
  function* sendLeader(): Coroutine<number | null> {
    const { kvs, header } = yield* queues.first(name, call);
    queues.assertActive(call);
    const [kv] = kvs;
    const revision = Number(header?.revision ?? 0n);
    if (kv === undefined || kv.modRevision === sentRevision) return revision;
    isBlocked = true;
    if (!account.admit(kv.key.length + kv.value.length, unblock)) return null;
    account.write(encodeMessage(Election.method.observe.output, { header, kv }), unblock);
    sentRevision = kv.modRevision;
    return revision;
  }
  for (;;) {
    const revision = yield* sendLeader();
    if (isBlocked) yield* waitFor((resolve) => (resume = resolve));
    if (revision === null) continue;
    const watched = [queueRange(name)];
    yield* queues.waitForChange({ watched, fromRevision: revision + 1 }, call);
  }
}

const NO_KEY = failed(Status.INVALID_ARGUMENT, '"leader" field must be provided');
