/**
 * Replicates the source's keys to the target. A full comparison at one revision copies the
 * differences, and a watch then applies later changes. After a compaction or a lost lease, the
 * importer starts over with a comparison.
 */
import { CompactedError, watch, type Change } from "@raftarium/client";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { setTimeout } from "node:timers/promises";
import { forEachConcurrently } from "./concurrency.ts";
import { ImportError } from "./retry.ts";
import { LeaseMirror } from "./leases.ts";
import { ALL_KEYS, type TxnOperation, type RangePage, type RemoteStore } from "./remote-store.ts";

/** The maximum number of operations per transaction. etcd's default limit is 128. */
const OPERATIONS_MAX = 100;
const WRITE_BYTES_MAX = 1024 * 1024;
/** The number of concurrent transactions at the target. */
const WRITERS = 8;
/** Backpressure: the watch is not read while more than this many changes are buffered. */
const BUFFERED_CHANGES_MAX = 10_000;
const POLL_INTERVAL_MS = 50;
const LEASE_EXPIRED = "a lease expired at the target, which deleted its keys there";

export interface ImportListener {
  /** Called when a comparison of all `count` keys begins at `revision`. */
  onCompareStart(count: number, revision: bigint): void;
  /** Called with the number of keys that have been compared and copied so far. */
  onCompareProgress(count: number): void;
  /** Called when the target has caught up with the source's `revision`. */
  onCaughtUp(revision: bigint): void;
  /** Called when the import has to start over with a full comparison. */
  onResync(reason: string): void;
}

export interface ImportResult {
  readonly keyCount: number;
  readonly leaseCount: number;
  /** The number of the target's keys that comparisons deleted, because the source lacked them. */
  readonly deletedCount: number;
  readonly revision: bigint;
  /** True if the source has changed since `revision`, which means that it still has writers. */
  readonly hasSourceChanged: boolean;
}

export class Importer {
  readonly #source: RemoteStore;
  readonly #target: RemoteStore;
  readonly #listener: ImportListener;
  readonly #leases: LeaseMirror;
  #deletedCount = 0;

  constructor(source: RemoteStore, target: RemoteStore, listener: ImportListener) {
    this.#source = source;
    this.#target = target;
    this.#listener = listener;
    this.#leases = new LeaseMirror(source, target);
  }

  /**
   * Replicates changes until `stopSignal` is aborted, then continues until the target has every
   * change made up to that point.
   */
  async run(stopSignal: AbortSignal): Promise<ImportResult> {
    const stopRenewing = this.#leases.keepAlive();
    try {
      return await this.#synchronize(stopSignal);
    } finally {
      await stopRenewing();
    }
  }

  async #synchronize(stopSignal: AbortSignal): Promise<ImportResult> {
    for (;;) {
      try {
        this.#leases.hasExpired = false;
        const revision = await this.#compare();
        const result = await this.#replicate(revision, stopSignal);
        if (result !== null) return result;
        this.#listener.onResync(LEASE_EXPIRED);
      } catch (error) {
        if (error instanceof ImportError && error.code === "not found") {
          // A put referred to a lease that has expired on the target. Renew all leases to find out
          // which one.
          await this.#leases.renewAll();
          if (!this.#leases.hasExpired) throw error;
          this.#listener.onResync(LEASE_EXPIRED);
          continue;
        }
        const isCompacted =
          error instanceof CompactedError ||
          (error instanceof ImportError && error.code === "out of range");
        if (!isCompacted) throw error;
        this.#listener.onResync("the source has compacted changes that were not yet copied");
      }
    }
  }

  async #compare(): Promise<bigint> {
    const { count, revision } = await this.#source.size();
    this.#listener.onCompareStart(count, revision);
    await this.#leases.sync();
    let done = 0;
    let from = ALL_KEYS.key;
    for await (const page of this.#source.pages(revision)) {
      await this.#write(await this.#differences(page, from));
      await this.#leases.sync();
      done += page.kvs.length;
      this.#listener.onCompareProgress(done);
      if (page.next !== null) from = page.next;
    }
    return revision;
  }

  /** Returns the operations that make the target match the source in the key range of one page. */
  async #differences({ kvs, next }: RangePage, from: Uint8Array): Promise<TxnOperation[]> {
    const targetKvs = new Map<string, KeyValue>();
    for await (const page of this.#target.pages(0n, next ?? ALL_KEYS.rangeEnd, from)) {
      for (const kv of page.kvs) targetKvs.set(mapKeyOf(kv.key), kv);
    }
    const operations: TxnOperation[] = [];
    for (const kv of kvs) {
      const name = mapKeyOf(kv.key);
      const found = targetKvs.get(name);
      targetKvs.delete(name);
      const isSame = found?.lease === kv.lease && Buffer.compare(found.value, kv.value) === 0;
      if (!isSame) operations.push(await this.#putOf(kv));
    }
    for (const { key } of targetKvs.values()) operations.push(deletionOf(key));
    this.#deletedCount += targetKvs.size;
    return operations;
  }

  /**
   * Applies the source's changes after revision `from`. Returns null if a full comparison is
   * needed.
   */
  async #replicate(from: bigint, stopSignal: AbortSignal): Promise<ImportResult | null> {
    const buffer = new ChangeBuffer(this.#source, from + 1n);
    let revision = from;
    let finalRevision: bigint | null = null;
    try {
      if (this.#leases.hasExpired) return null;
      this.#listener.onCaughtUp(revision);
      for (;;) {
        const changes = buffer.take();
        if (changes.length > 0) {
          await this.#write(await this.#operationsOf(changes));
          revision = changes.at(-1)!.revision;
          this.#listener.onCaughtUp(revision);
        }
        await this.#leases.sync();
        if (this.#leases.hasExpired) return null;
        if (stopSignal.aborted) finalRevision ??= (await this.#source.size()).revision;
        if (finalRevision !== null && revision >= finalRevision) break;
        if (changes.length === 0) await setTimeout(POLL_INTERVAL_MS);
      }
    } finally {
      buffer.close();
    }
    const [sourceSize, targetSize] = [await this.#source.size(), await this.#target.size()];
    await this.#leases.renewAll();
    if (this.#leases.hasExpired) return null;
    const hasSourceChanged = sourceSize.revision !== revision;
    if (!hasSourceChanged && sourceSize.count !== targetSize.count) return null;
    const [keyCount, leaseCount] = [targetSize.count, this.#leases.size];
    return { keyCount, leaseCount, deletedCount: this.#deletedCount, revision, hasSourceChanged };
  }

  /** Converts changes to operations, keeping only the last change of each key. */
  async #operationsOf(changes: readonly Change[]): Promise<TxnOperation[]> {
    const last = new Map(changes.map((change) => [mapKeyOf(change.key), change]));
    await this.#leases.copyAll(Array.from(last.values(), ({ kv }) => kv?.lease ?? 0n));
    const operations: TxnOperation[] = [];
    for (const { key, kv } of last.values()) {
      operations.push(kv === null ? deletionOf(key) : await this.#putOf(kv));
    }
    return operations;
  }

  async #putOf({ key, value, lease }: KeyValue): Promise<TxnOperation> {
    const hasLease = lease !== 0n && (await this.#leases.copy(lease));
    return {
      request: { case: "requestPut", value: { key, value, lease: hasLease ? lease : 0n } },
    };
  }

  /**
   * Writes the operations to the target. The write is atomic only if they fit in one transaction.
   */
  async #write(operations: readonly TxnOperation[]): Promise<void> {
    // The batches can be written in any order, because each key occurs in only one of them.
    await forEachConcurrently(batchesOf(operations), WRITERS, (batch) => this.#target.write(batch));
  }
}

function batchesOf(operations: readonly TxnOperation[]): TxnOperation[][] {
  const batches: TxnOperation[][] = [];
  let bytes = 0;
  for (const operation of operations) {
    const size = sizeOf(operation);
    const last = batches.at(-1);
    if (last === undefined || last.length === OPERATIONS_MAX || bytes + size > WRITE_BYTES_MAX) {
      batches.push([operation]);
      bytes = size;
    } else {
      last.push(operation);
      bytes += size;
    }
  }
  return batches;
}

/** Watches the source and buffers its changes. */
class ChangeBuffer {
  #buffered: Change[] = [];
  #failure: unknown = null;
  readonly #abortController = new AbortController();

  constructor(source: RemoteStore, fromRevision: bigint) {
    this.#read(source, fromRevision).catch((error: unknown) => {
      this.#failure = error;
    });
  }

  /**
   * Removes and returns as many whole revisions as fit in one transaction, but at least one if any
   * is buffered. Throws the watch's error once the buffer is empty.
   */
  take(): readonly Change[] {
    const buffered = this.#buffered;
    let end = 0;
    for (let at = 1; at <= buffered.length && (end === 0 || at <= OPERATIONS_MAX); at += 1) {
      if (buffered[at]?.revision !== buffered[at - 1]!.revision) end = at;
    }
    if (end === 0 && this.#failure !== null) throw this.#failure;
    this.#buffered = buffered.slice(end);
    return buffered.slice(0, end);
  }

  close(): void {
    this.#abortController.abort();
  }

  async #waitForCapacity(): Promise<void> {
    while (this.#buffered.length > BUFFERED_CHANGES_MAX && !this.#abortController.signal.aborted) {
      await setTimeout(POLL_INTERVAL_MS);
    }
  }

  async #read({ client, onWatchRetry: onRetry }: RemoteStore, fromRevision: bigint): Promise<void> {
    const { signal } = this.#abortController;
    for await (const change of watch(client, { ...ALL_KEYS, fromRevision, signal, onRetry })) {
      if (change.revision !== this.#buffered.at(-1)?.revision) await this.#waitForCapacity();
      this.#buffered.push(change);
    }
  }
}

function deletionOf(key: Uint8Array): TxnOperation {
  return { request: { case: "requestDeleteRange", value: { key } } };
}

function sizeOf({ request }: TxnOperation): number {
  if (request?.case !== "requestPut") return 0;
  const { key, value } = request.value;
  return (key?.length ?? 0) + (value?.length ?? 0);
}

function mapKeyOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("latin1");
}
