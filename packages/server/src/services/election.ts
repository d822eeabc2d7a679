/** Implements v3electionpb.Election. The first client in an election's wait queue is its leader. */
import { status as Status } from "@grpc/grpc-js";
import { encodeResponse, toStatusError, unaryHandler } from "@raftarium/grpc";
import type { Call, ServiceHandlers } from "@raftarium/grpc";
import { Election, type LeaderKey } from "@raftarium/protocol/election";
import { queueRange, updateEntry } from "@raftarium/kv";
import { failed } from "../base/errors.ts";
import type { StreamAccount, StreamBudget } from "../rpc/stream-budget.ts";
import type { WaitQueues } from "./wait-queues.ts";

export function electionService(
  queues: WaitQueues,
  budget: StreamBudget,
): ServiceHandlers<typeof Election> {
  return {
    campaign: unaryHandler(async ({ name, lease: given, value }, call) => {
      const entry = await queues.join(name, given, value, call);
      const { header, key, createRevision, lease } = entry;
      return { header, leader: { name, key, rev: BigInt(createRevision), lease } as LeaderKey };
    }),
    proclaim: unaryHandler(async ({ leader, value }, call) => {
      if (leader === undefined) throw NO_KEY;
      const { key, rev, lease } = leader;
      const entry = { key, createRevision: Number(rev), lease };
      const { succeeded, header } = await queues.txn(updateEntry(entry, value), call);
      if (!succeeded) throw failed(Status.UNKNOWN, "election: not leader");
      return { header };
    }),
    leader: unaryHandler(async ({ name }, call) => {
      const { kvs, header } = await queues.first(name, call);
      if (kvs.length === 0) throw failed(Status.UNKNOWN, "election: no leader");
      return { header, kv: kvs[0] };
    }),
    observe(call) {
      observe(queues, call.request.name, call, budget.open(call)).catch((error: unknown) => {
        if (!call.cancelled) call.end(toStatusError(error));
      });
    },
    resign: unaryHandler(async ({ leader }, call) => {
      if (leader === undefined) throw NO_KEY;
      const entry = { key: leader.key, createRevision: Number(leader.rev) };
      const { header } = await queues.leave(entry, call);
      return { header };
    }),
  };
}

/**
 * Sends each new leader of an election until the call ends. A slow client skips to the latest leader
 * instead of having every change buffered.
 */
async function observe(
  queues: WaitQueues,
  name: Uint8Array,
  call: Call,
  account: StreamAccount,
): Promise<void> {
  let sentRevision = 0n;
  let wake: (() => void) | undefined;
  call.onClose(() => wake?.());
  // This is a function of its own so that the leader's value is not retained during the waits.
  const sendLeader = async (): Promise<{ revision: number; wait?: Promise<void> } | null> => {
    const { kvs, header } = await queues.first(name, call);
    queues.assertActive(call);
    const [kv] = kvs;
    const revision = Number(header?.revision ?? 0n);
    if (kv === undefined || kv.modRevision === sentRevision) return { revision };
    const wait = new Promise<void>((resolve) => (wake = resolve));
    if (!account.admit(kv.key.length + kv.value.length, wake!)) return wait.then(() => null);
    account.write(encodeResponse(Election.method.observe.output, { header, kv }), wake!);
    sentRevision = kv.modRevision;
    return { revision, wait };
  };
  for (;;) {
    const sent = await sendLeader();
    if (sent === null) continue;
    await sent.wait;
    const watched = [queueRange(name)];
    await queues.waitForChange({ watched, fromRevision: sent.revision + 1 }, call);
  }
}

const NO_KEY = failed(Status.INVALID_ARGUMENT, '"leader" field must be provided');
