/**
 * Replicates the source's keys to the target. A full comparison at one revision copies the
 * differences, and a watch then applies later changes. After a compaction or a lost lease, the
 * importer starts over with a comparison.
 */
import { CompactedError, watch, type Change } from "@raftarium/client";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { setTimeout } from "node:timers/promises";
import { ImportError } from "./asking.ts";
import { LeaseCopies } from "./leases.ts";
import { ALL, type Operation, type Page, type Side } from "./side.ts";

/** The maximum number of operations per transaction. etcd's default limit is 128. */
const OPERATIONS_MAX = 100;
const WRITE_BYTES_MAX = 1024 * 1024;
/** The number of concurrent transactions at the target. */
const WRITERS = 8;
/** Backpressure: the watch is not read while more than this many changes are buffered. */
const WAITING_MAX = 10_000;
const POLL_MS = 50;
const LEASE_EXPIRED = "a lease expired at the target, which deleted its keys there";

export interface ImportListener {
  /** Called when a comparison of all `count` keys begins at `revision`. */
  comparing(count: number, revision: bigint): void;
  /** Called with the number of keys that have been compared and copied so far. */
  compared(count: number): void;
  /** Called when the target has caught up with the source's `revision`. */
  follows(revision: bigint): void;
  /** Called when the import has to start over with a full comparison. */
  again(reason: string): void;
}

export interface Imported {
  readonly keyCount: number;
  readonly leaseCount: number;
  readonly revision: bigint;
  /** True if the source has changed since `revision`, which means that it still has writers. */
  readonly goesOn: boolean;
}

export class Importer {
  readonly #source: Side;
  readonly #target: Side;
  readonly #listener: ImportListener;
  readonly #leases: LeaseCopies;

  constructor(source: Side, target: Side, listener: ImportListener) {
    this.#source = source;
    this.#target = target;
    this.#listener = listener;
    this.#leases = new LeaseCopies(source, target);
  }

  /**
   * Replicates until `stopSignal` is aborted and the target has all changes that the source had at
   * that time.
   */
  async run(ending: AbortSignal): Promise<Imported> {
    const stopRenewing = this.#leases.keepAlive();
    try {
      return await this.#synchronize(ending);
    } finally {
      await stopRenewing();
    }
  }

  async #synchronize(ending: AbortSignal): Promise<Imported> {
    for (;;) {
      try {
        this.#leases.hasExpired = false;
        const revision = await this.#compare();
        const imported = await this.#follow(revision, ending);
        if (imported !== null) return imported;
        this.#listener.again(LEASE_EXPIRED);
      } catch (error) {
        if (error instanceof ImportError && error.code === "not found") {
          // A put named a lease that has expired at the target. Renewing all of them finds it.
          await this.#leases.renewAll();
          if (!this.#leases.hasExpired) throw error;
          this.#listener.again(LEASE_EXPIRED);
          continue;
        }
        const isCompacted =
          error instanceof CompactedError ||
          (error instanceof ImportError && error.code === "out of range");
        if (!isCompacted) throw error;
        this.#listener.again("the source has compacted changes that were not yet copied");
      }
    }
  }

  async #compare(): Promise<bigint> {
    const { count, revision } = await this.#source.size();
    this.#listener.comparing(count, revision);
    await this.#leases.follow();
    let done = 0;
    let from = ALL.key;
    for await (const page of this.#source.pages(revision)) {
      await this.#write(await this.#differences(page, from));
      await this.#leases.follow();
      done += page.kvs.length;
      this.#listener.compared(done);
      if (page.next !== null) from = page.next;
    }
    return revision;
  }

  /** Returns the operations that make the target match the source in the key range of one page. */
  async #differences({ kvs, next }: Page, from: Uint8Array): Promise<Operation[]> {
    const there = new Map<string, KeyValue>();
    for await (const page of this.#target.pages(0n, next ?? ALL.rangeEnd, from)) {
      for (const kv of page.kvs) there.set(nameOf(kv.key), kv);
    }
    const operations: Operation[] = [];
    for (const kv of kvs) {
      const name = nameOf(kv.key);
      const found = there.get(name);
      there.delete(name);
      const isSame = found?.lease === kv.lease && Buffer.compare(found.value, kv.value) === 0;
      if (!isSame) operations.push(await this.#putOf(kv));
    }
    for (const { key } of there.values()) operations.push(deletionOf(key));
    return operations;
  }

  /**
   * Applies the source's changes after revision `from`. Returns null if a full comparison is
   * needed.
   */
  async #follow(from: bigint, ending: AbortSignal): Promise<Imported | null> {
    const news = new News(this.#source, from + 1n);
    let revision = from;
    let goal: bigint | null = null;
    try {
      if (this.#leases.hasExpired) return null;
      this.#listener.follows(revision);
      for (;;) {
        const changes = news.take();
        if (changes.length > 0) {
          await this.#write(await this.#operationsOf(changes));
          revision = changes.at(-1)!.revision;
          this.#listener.follows(revision);
        }
        await this.#leases.follow();
        if (this.#leases.hasExpired) return null;
        if (ending.aborted) goal ??= (await this.#source.size()).revision;
        if (goal !== null && revision >= goal) break;
        if (changes.length === 0) await setTimeout(POLL_MS);
      }
    } finally {
      news.close();
    }
    const [theirs, ours] = [await this.#source.size(), await this.#target.size()];
    await this.#leases.renewAll();
    if (this.#leases.hasExpired) return null;
    const goesOn = theirs.revision !== revision;
    if (!goesOn && theirs.count !== ours.count) return null;
    return { keyCount: ours.count, leaseCount: this.#leases.size, revision, goesOn };
  }

  /** Converts changes to operations, keeping only the last change of each key. */
  async #operationsOf(changes: readonly Change[]): Promise<Operation[]> {
    const last = new Map(changes.map((change) => [nameOf(change.key), change]));
    const operations: Operation[] = [];
    for (const { key, kv } of last.values()) {
      operations.push(kv === null ? deletionOf(key) : await this.#putOf(kv));
    }
    return operations;
  }

  async #putOf({ key, value, lease }: KeyValue): Promise<Operation> {
    const isThere = lease !== 0n && (await this.#leases.copy(lease));
    return {
      request: { case: "requestPut", value: { key, value, lease: isThere ? lease : 0n } },
    };
  }

  /**
   * Writes the operations to the target. The write is atomic only if they fit in one transaction.
   */
  async #write(operations: readonly Operation[]): Promise<void> {
    const batches = batchesOf(operations);
    const writeNext = async (): Promise<void> => {
      for (let batch = batches.pop(); batch !== undefined; batch = batches.pop()) {
        await this.#target.write(batch);
      }
    };
    // The batches can be written in any order, because each key occurs in only one of them.
    const writers = Array.from({ length: WRITERS }, writeNext);
    // After a failure, no write may still be in flight when the next comparison begins.
    await Promise.allSettled(writers);
    await Promise.all(writers);
  }
}

function batchesOf(operations: readonly Operation[]): Operation[][] {
  const batches: Operation[][] = [];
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
class News {
  #waiting: Change[] = [];
  #failure: unknown = null;
  readonly #ending = new AbortController();

  constructor(source: Side, fromRevision: bigint) {
    this.#read(source, fromRevision).catch((error: unknown) => {
      this.#failure = error;
    });
  }

  /**
   * Removes and returns as many whole revisions as fit in one transaction, but at least one if any
   * is buffered. Throws the watch's error once the buffer is empty.
   */
  take(): readonly Change[] {
    const waiting = this.#waiting;
    let end = 0;
    for (let at = 1; at <= waiting.length && (end === 0 || at <= OPERATIONS_MAX); at += 1) {
      if (waiting[at]?.revision !== waiting[at - 1]!.revision) end = at;
    }
    if (end === 0 && this.#failure !== null) throw this.#failure;
    this.#waiting = waiting.slice(end);
    return waiting.slice(0, end);
  }

  close(): void {
    this.#ending.abort();
  }

  async #room(): Promise<void> {
    while (this.#waiting.length > WAITING_MAX && !this.#ending.signal.aborted) {
      await setTimeout(POLL_MS);
    }
  }

  async #read({ client }: Side, fromRevision: bigint): Promise<void> {
    const { signal } = this.#ending;
    for await (const change of watch(client, { ...ALL, fromRevision, signal })) {
      if (change.revision !== this.#waiting.at(-1)?.revision) await this.#room();
      this.#waiting.push(change);
    }
  }
}

function deletionOf(key: Uint8Array): Operation {
  return { request: { case: "requestDeleteRange", value: { key } } };
}

function sizeOf({ request }: Operation): number {
  if (request?.case !== "requestPut") return 0;
  const { key, value } = request.value;
  return (key?.length ?? 0) + (value?.length ?? 0);
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("latin1");
}
