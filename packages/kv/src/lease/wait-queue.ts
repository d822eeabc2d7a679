/**
 * The wait queue behind locks and elections. Each waiter owns a key under a common prefix, and the
 * key with the lowest create revision is at the head. A waiter watches only its predecessor. The
 * keys and their order match etcd's client library, so both kinds of client can share a queue.
 *
 * The caller of a `QueueProcedure` executes each yielded request and passes the response back in.
 */
import { ByteWriter, bytesOf, prefixEnd } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import type {
  Compare,
  DeleteRangeRequest,
  KeyRange,
  KvResponse,
  PutRequest,
  RangeRequest,
  RangeResponse,
  TxnResponse,
} from "../types.ts";
import type { WatchRequest } from "../watch/watcher.ts";

type QueueOperation = PutRequest | DeleteRangeRequest | RangeRequest | QueueTxn;

/** The subset of txns that the wait queue uses. */
export interface QueueTxn {
  readonly kind: "txn";
  readonly compare: readonly (Compare & { readonly target: "create" | "mod" })[];
  readonly success: readonly QueueOperation[];
  readonly failure: readonly QueueOperation[];
}

/**
 * A request to wait until a watched key has changed, or may have changed, at or after
 * `fromRevision`.
 */
export interface QueueWait {
  readonly kind: "change";
  readonly watched: readonly WatchRequest[];
  readonly fromRevision: number;
}

/** A generator that yields requests and receives their responses. A `QueueWait` has no response. */
export type QueueProcedure<Result> = Generator<
  QueueTxn | RangeRequest | QueueWait,
  Result,
  KvResponse | undefined
>;

export interface QueueEntry {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly lease: bigint;
}

export interface WrittenQueueEntry extends QueueEntry {
  /** The key's mod revision, which changes if the client repeats its request on any node. */
  readonly modRevision: number;
}

const SLASH = 0x2f;
/**
 * An entry up to this size is written by a conditional txn, as observers know it from etcd's clients.
 * That txn contains the value twice, so a larger entry could exceed the size limit of a request.
 */
const CONDITIONAL_ENTRY_BYTES_MAX = knob("waitQueue.conditionalEntryBytesMax", 1024, [1]);

export function queueRange(name: Uint8Array): Required<KeyRange> {
  const key = new ByteWriter().raw(name).byte(SLASH).take();
  return { key, rangeEnd: prefixEnd(key) };
}

/**
 * Adds a client to the wait queue. If the client's key already exists, it keeps its position, so
 * the client may retry on any node. The key is then put again, which changes its mod revision and
 * so stops the node that served the earlier attempt from deleting it.
 */
export function* enqueue(
  name: Uint8Array,
  lease: bigint,
  value: Uint8Array,
): QueueProcedure<WrittenQueueEntry> {
  const key = new ByteWriter()
    .raw(queueRange(name).key)
    .raw(bytesOf(lease.toString(16)))
    .take();
  const put = { kind: "put", key, lease, value } as const;
  const putAndRead = [put, { kind: "range", key }] as const;
  const txn: QueueTxn =
    key.length + value.length > CONDITIONAL_ENTRY_BYTES_MAX.value
      ? { kind: "txn", compare: [], success: putAndRead, failure: [] }
      : { ...conditionalTxn(revisionEquals("create", key, 0), put), failure: putAndRead };
  const { revision, responses } = (yield txn) as TxnResponse;
  const found = responses.find((response) => response.kind === "range");
  const createRevision = found?.kvs[0]?.createRevision ?? revision;
  return { key, createRevision, modRevision: revision, lease };
}

/**
 * Returns the txn that removes a disconnected client from the queue, or null if none is needed. The
 * key is kept if the client has since retried on another node, where it may hold the lock.
 *
 * @param wasConnected whether the client was still waiting when its entry was written
 */
export function abandonEntry(entry: WrittenQueueEntry, wasConnected: boolean): QueueTxn | null {
  const { key, createRevision, modRevision } = entry;
  const isUnchanged = revisionEquals("mod", key, modRevision);
  const remove = { kind: "delete-range", key } as const;
  if (createRevision === modRevision) return conditionalTxn(isUnchanged, remove);
  if (!wasConnected) return null;
  // This request may have arrived after its own retry, which holds the lock if the entry is first.
  const isFirst: RevisionCompare = {
    ...queueRange(key.subarray(0, key.lastIndexOf(SLASH))),
    target: "create",
    result: "greater",
    operand: createRevision - 1,
  };
  return conditionalTxn(isUnchanged, {
    kind: "txn",
    compare: [isFirst],
    success: [],
    failure: [remove],
  });
}

/**
 * Waits until the entry is at the head of the wait queue. Returns false if the entry was deleted
 * first, for example because its lease ended.
 */
export function* waitUntilFirst(
  name: Uint8Array,
  { key, createRevision }: QueueEntry,
): QueueProcedure<boolean> {
  for (;;) {
    const { kvs, revision } = (yield {
      kind: "range",
      ...queueRange(name),
      limit: 2,
      sortOrder: "descend",
      sortTarget: "create",
      maxCreateRevision: createRevision,
    }) as RangeResponse;
    const [own, predecessor] = kvs;
    if (own?.createRevision !== createRevision) return false;
    if (predecessor === undefined) return true;
    const watched = [predecessor.key, key].map((one) => ({ key: one, noPut: true }));
    yield { kind: "change", watched, fromRevision: revision + 1 };
  }
}

/**
 * Returns a txn that updates the entry's value. It succeeds only if the key has not been deleted or
 * recreated.
 */
export function updateEntry(
  { key, createRevision, lease }: QueueEntry,
  value: Uint8Array,
): QueueTxn {
  return conditionalTxn(revisionEquals("create", key, createRevision), {
    kind: "put",
    key,
    value,
    lease,
  });
}

/** Returns a txn that deletes the entry's key, unless the key has been recreated. */
export function dequeue({ key, createRevision }: Omit<QueueEntry, "lease">): QueueTxn {
  return conditionalTxn(revisionEquals("create", key, createRevision), {
    kind: "delete-range",
    key,
  });
}

type RevisionCompare = QueueTxn["compare"][number];

function conditionalTxn(condition: RevisionCompare, change: QueueOperation): QueueTxn {
  return { kind: "txn", compare: [condition], success: [change], failure: [] };
}

function revisionEquals(
  target: "create" | "mod",
  key: Uint8Array,
  operand: number,
): RevisionCompare {
  return { key, target, result: "equal", operand };
}
