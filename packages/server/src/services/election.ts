/** Implements v3electionpb.Election. The first client in an election's wait queue is its leader. */
import { status as Status } from "@grpc/grpc-js";
import { toStatusError, unaryHandler, type ServiceHandlers } from "@raftarium/grpc";
import type { Election, LeaderKey } from "@raftarium/protocol/election";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { queueRange, updateEntry } from "@raftarium/kv";
import { failed } from "../base/errors.ts";
import type { WaitQueues } from "./wait-queues.ts";

export function electionService(queues: WaitQueues): ServiceHandlers<typeof Election> {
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
      const { name } = call.request;
      const observe = async (): Promise<void> => {
        let sent: KeyValue | undefined;
        for (;;) {
          const { kvs, header } = await queues.first(name, call);
          const [kv] = kvs;
          if (kv !== undefined && kv.modRevision !== sent?.modRevision) {
            // Wait until the response is sent, so that a slow client skips to the latest leader
            // instead of buffering every change.
            await new Promise<void>((resolve) => call.write({ header, kv }, resolve));
            sent = kv;
          }
          const fromRevision = Number(header?.revision ?? 0n) + 1;
          await queues.waitForChange({ watched: [queueRange(name)], fromRevision }, call);
        }
      };
      observe().catch((error: unknown) => {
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

const NO_KEY = failed(Status.INVALID_ARGUMENT, '"leader" field must be provided');
