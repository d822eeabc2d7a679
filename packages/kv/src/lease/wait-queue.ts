/**
 * What locks and elections rest on: a client that waits has a key below a common name, and the one whose key
 * was created first is the first in line. Each watches only the one before. Keys and their order are those of
 * etcd's clients, so that both can wait in the same line.
 *
 * Whoever runs a `Line` carries out what it yields, and gives it the answer.
 */
import { ByteWriter, bytesOf, prefixEnd } from "@raftarium/bytes";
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
import type { WatchRequest } from "../watch/watches.ts";

/** A part of what a txn may do. */
export interface LineTxn {
  readonly kind: "txn";
  readonly compare: readonly (Compare & { readonly target: "create" | "mod" })[];
  readonly success: readonly (PutRequest | DeleteRangeRequest)[];
  readonly failure: readonly (PutRequest | RangeRequest)[];
}

/** To wait until one of these was written from that revision on, or may have been. */
export interface LineChange {
  readonly kind: "change";
  readonly watched: readonly WatchRequest[];
  readonly fromRevision: number;
}

/** A change has no answer. */
export type Line<Result> = Generator<
  LineTxn | RangeRequest | LineChange,
  Result,
  KvResponse | undefined
>;

export interface LinePlace {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly lease: bigint;
}

export interface TakenPlace extends LinePlace {
  /** Another one if the client has asked again since, at whichever node. */
  readonly modRevision: number;
}

const SLASH = 0x2f;

export function lineOf(name: Uint8Array): Required<KeyRange> {
  const key = new ByteWriter().raw(name).byte(SLASH).take();
  return { key, rangeEnd: prefixEnd(key) };
}

/**
 * A key that is there already keeps its place: the caller may ask again, at any node. It is put all the same, so
 * that the node that was asked before does not take it away.
 */
export function* takePlace(name: Uint8Array, lease: bigint, value: Uint8Array): Line<TakenPlace> {
  const key = new ByteWriter()
    .raw(lineOf(name).key)
    .raw(bytesOf(lease.toString(16)))
    .take();
  const put = { kind: "put", key, lease, value } as const;
  const { succeeded, revision, responses } = (yield {
    kind: "txn",
    compare: [isAt("create", key, 0)],
    success: [put],
    failure: [put, { kind: "range", key }],
  }) as TxnResponse;
  const found = responses.find((response) => response.kind === "range");
  const createRevision = succeeded ? revision : (found?.kvs[0]?.createRevision ?? 0);
  return { key, createRevision, modRevision: revision, lease };
}

/**
 * For a client that has gone. It may have asked another node by now, and have the lock there: then its place is
 * left alone. null: nothing is to be done.
 *
 * @param wasThere it waited when it got its place
 */
export function giveUpPlace(place: TakenPlace, wasThere: boolean): LineTxn | null {
  const { key, createRevision, modRevision } = place;
  if (!wasThere && createRevision !== modRevision) return null;
  return changeOf(isAt("mod", key, modRevision), { kind: "delete-range", key });
}

/** Ends when the place is the first in line. False: it is gone, with its lease. */
export function* waitForTurn(name: Uint8Array, { key, createRevision }: LinePlace): Line<boolean> {
  for (;;) {
    const { kvs, revision } = (yield {
      kind: "range",
      ...lineOf(name),
      limit: 2,
      sortOrder: "descend",
      sortTarget: "create",
      maxCreateRevision: createRevision,
    }) as RangeResponse;
    const [own, before] = kvs;
    if (own?.createRevision !== createRevision) return false;
    if (before === undefined) return true;
    const watched = [before.key, key].map((one) => ({ key: one, noPut: true }));
    yield { kind: "change", watched, fromRevision: revision + 1 };
  }
}

/** Another value, if the key is still the same one: see `succeeded`. */
export function putAt({ key, createRevision, lease }: LinePlace, value: Uint8Array): LineTxn {
  return changeOf(isAt("create", key, createRevision), { kind: "put", key, value, lease });
}

/** Deletes the key, if it is still the same one. */
export function leaveLine({ key, createRevision }: Omit<LinePlace, "lease">): LineTxn {
  return changeOf(isAt("create", key, createRevision), { kind: "delete-range", key });
}

type IsAt = LineTxn["compare"][number];

function changeOf(condition: IsAt, change: PutRequest | DeleteRangeRequest): LineTxn {
  return { kind: "txn", compare: [condition], success: [change], failure: [] };
}

function isAt(target: "create" | "mod", key: Uint8Array, operand: number): IsAt {
  return { key, target, result: "equal", operand };
}
