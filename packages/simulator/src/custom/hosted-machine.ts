/**
 * Runs a user's state machine on a simulated node. The node's request handler and services are
 * written for the key-value store, so the machine takes over the replicated methods of a store that
 * otherwise stays empty. The log and the snapshots contain the user's own bytes.
 */
import { getU64, putU64 } from "@raftarium/bytes";
import type { KvMachine } from "@raftarium/kv";
import { EntryContext } from "@raftarium/node";
import { concatenateBytes } from "../checks/divergence.ts";
import { EPOCH_MS } from "./machine.ts";
import type { ReplicaChecker } from "./replica-checker.ts";
import type { Replica } from "./replica.ts";

/**
 * Size of the snapshot header. It holds the index of the last command, so that a restore can be
 * checked.
 */
const HEADER_BYTES = 8;
/**
 * Number of chunks into which a snapshot is split for a restore. As on a real node, their
 * boundaries differ from those with which the snapshot was written.
 */
const RESTORE_CHUNK_COUNT = 3;

/** @param nodeId the node, or null if it follows another cluster's log and is not checked. */
export function hostCustomMachine(
  store: KvMachine,
  checker: ReplicaChecker,
  nodeId: number | null,
): KvMachine {
  const replica = checker.createReplica();
  let snapshotBytes = 0;
  return {
    ...store,
    apply(command, index) {
      if (nodeId === null) replica.apply(command, new EntryContext(index, 0, EPOCH_MS));
      else checker.apply(nodeId, replica, command, index);
      // The checker has compared the result, so the client gets only an acknowledgment.
      const response = { kind: "put", revision: index, prevKv: null } as const;
      return { result: { ok: true, response }, changes: [], isPartial: true };
    },
    applyInSteps: () => null,
    snapshot: () => snapshotOf(replica, (bytes) => (snapshotBytes = bytes)),
    restore() {
      const chunks: Uint8Array[] = [];
      return {
        write: (chunk) => void chunks.push(new Uint8Array(chunk)),
        end() {
          const bytes = concatenateBytes(chunks);
          const index = getU64(bytes, 0);
          const restore = (): void => restoreFrom(replica, index, bytes.subarray(HEADER_BYTES));
          if (nodeId === null) restore();
          else checker.restore(nodeId, replica, index, restore);
        },
      };
    },
    describe: (command) => checker.describe(command),
    intent: (command) => replica.machine.intent?.(command),
    rows: (rowsMax) => replica.read(() => replica.machine.rows(rowsMax)),
    maintenance: () => replica.read(() => replica.machine.maintenance?.() ?? null),
    snapshotBytes: () => replica.machine.snapshotBytes?.() ?? snapshotBytes,
    freesSpace: (command) => replica.machine.freesSpace?.(command) ?? false,
  };
}

/** Begins a snapshot. The node reads its chunks later, while it applies further commands. */
function snapshotOf(
  replica: Replica,
  onComplete: (bytes: number) => void,
): IterableIterator<Uint8Array> {
  const header = new Uint8Array(HEADER_BYTES);
  putU64(header, 0, replica.index);
  const chunks = replica.read(() => replica.machine.snapshot());
  replica.openSnapshotCount += 1;
  let isOpen = true;
  let bytes = 0;
  const close = (): IteratorResult<Uint8Array> => {
    if (isOpen) replica.openSnapshotCount -= 1;
    isOpen = false;
    return { done: true, value: undefined };
  };
  const iterator: IterableIterator<Uint8Array> = {
    [Symbol.iterator]: () => iterator,
    next() {
      const step = bytes === 0 ? { value: header } : replica.read(() => chunks.next());
      if ("done" in step && step.done) {
        onComplete(bytes);
        return close();
      }
      bytes += step.value.length;
      return step;
    },
    return() {
      chunks.return?.();
      return close();
    },
  };
  return iterator;
}

function restoreFrom(replica: Replica, index: number, bytes: Uint8Array): void {
  replica.change(() => {
    replica.upgradeFor(index);
    const restoring = replica.machine.restore(index);
    const size = Math.ceil(bytes.length / RESTORE_CHUNK_COUNT);
    for (let at = 0; at < bytes.length; at += size) restoring.write(bytes.slice(at, at + size));
    restoring.end();
  });
  replica.index = index;
  replica.restoredIndex = index;
}
