/**
 * Applies the committed log to the full reference model of packages/kv, and compares every field of
 * every result that any node computes: versions, revisions, leases, previous values and ranges.
 */
import { decodeCommand } from "@raftarium/kv";
import type { KeyCommand, KvResult, Operation, RangeRequest, TxnRequest } from "@raftarium/kv";
import { ReferenceModel as FullModel } from "@raftarium/kv/testing";
import { readCommand } from "@raftarium/node";
import { decodeAscii } from "@raftarium/sim-environment/base/text";
import type { ModelWrite } from "./reference-model.ts";

export class StoreModel {
  readonly #model = new FullModel();
  /** The formatted result of the command at each index. */
  readonly #results = new Map<number, string>();
  /** The index of the last command that the model applied. */
  lastIndex = 0;

  /**
   * Decodes and applies a committed command that the session layer did not deduplicate or reject.
   */
  applyLogged(index: number, bytes: Uint8Array): void {
    const logged = readCommand(bytes);
    if (!("command" in logged)) return;
    const command = decodeCommand(logged.command);
    if ("ok" in command || command.kind === "users" || command.kind === "alarm") return;
    this.#results.set(index, formatResult(this.#model.apply(command)));
    this.lastIndex = index;
  }

  /** Applies a committed command, and returns its writes in the order that watches deliver them. */
  apply(index: number, command: KeyCommand): readonly ModelWrite[] {
    const before = this.#model.newest;
    const result = this.#model.apply(command);
    this.#results.set(index, formatResult(result));
    this.lastIndex = index;
    if (!result.ok || command.kind === "compact" || command.kind === "lease-grant") return [];
    if (command.kind === "lease-revoke") {
      const keys = [...before.keys()].filter((key) => !this.#model.newest.has(key));
      return keys.toSorted().map((key) => ({ key, value: null }));
    }
    const values = new Map([...before].map(([key, { value }]) => [key, value]));
    return writesOf(command, result.response as Branches, values);
  }

  /** Describes how a node's result for the command at `index` is wrong, or returns null. */
  checkResult(index: number, result: KvResult): string | null {
    const expected = this.#results.get(index) ?? "nothing, because the command must not be applied";
    return differenceOf(formatResult(result), expected);
  }

  /** Like `checkResult`, for a read from a node that has applied the log through `lastIndex`. */
  checkRange(request: RangeRequest | TxnRequest, result: KvResult): string | null {
    const expected =
      request.kind === "txn" ? this.#model.apply(request) : this.#model.range(request);
    return differenceOf(formatResult(result), formatResult(expected));
  }
}

const CONTEXT_CHARACTERS = 100;

function differenceOf(found: string, expected: string): string | null {
  if (found === expected) return null;
  let at = 0;
  while (found[at] === expected[at]) at += 1;
  const start = Math.max(0, at - CONTEXT_CHARACTERS);
  const excerpt = (text: string): string =>
    (start > 0 ? "…" : "") + text.slice(start, at + CONTEXT_CHARACTERS);
  return `${excerpt(found)}, but the reference model returns ${excerpt(expected)}`;
}

/** The part of a response that tells which branch each transaction took. */
interface Branches {
  readonly succeeded?: boolean;
  readonly responses?: readonly Branches[];
}

/** Lists the writes of an operation, and applies them to `values`. */
function writesOf(
  operation: Operation,
  taken: Branches,
  values: Map<string, string>,
): ModelWrite[] {
  if (operation.kind === "range") return [];
  if (operation.kind === "txn") {
    const branch = taken.succeeded === true ? operation.success : operation.failure;
    return branch.flatMap((inner, at) => writesOf(inner, taken.responses![at]!, values));
  }
  const key = decodeAscii(operation.key);
  if (operation.kind === "put") {
    const value = operation.ignoreValue === true ? values.get(key)! : decodeAscii(operation.value);
    values.set(key, value);
    return [{ key, value }];
  }
  const end = operation.rangeEnd === undefined ? `${key}\0` : decodeAscii(operation.rangeEnd);
  const deleted = [...values.keys()].filter((other) => other >= key && other < end).toSorted();
  for (const other of deleted) values.delete(other);
  return deleted.map((other) => ({ key: other, value: null }));
}

/** A key-value pair of the store, which uses bytes, or of the model, which uses strings. */
interface AnyRow {
  readonly key: string | Uint8Array;
  readonly value: string | Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease?: bigint | undefined;
}

interface AnyResponse {
  readonly kind: string;
  readonly revision: number;
  readonly succeeded?: boolean;
  readonly more?: boolean;
  readonly count?: number;
  readonly deleted?: number;
  readonly prevKv?: AnyRow | null;
  readonly prevKvs?: readonly AnyRow[];
  readonly kvs?: readonly AnyRow[];
  readonly responses?: readonly AnyResponse[];
}

function formatResult(result: { ok: true; response: unknown } | { ok: false; message: string }) {
  return result.ok ? formatResponse(result.response as AnyResponse) : `"${result.message}"`;
}

function formatResponse(response: AnyResponse, isNested = false): string {
  const { kind, revision, prevKv, prevKvs = [], kvs = [], responses = [] } = response;
  // As in etcd, the response to a nested txn has no revision.
  const head = isNested && kind === "txn" ? kind : `${kind} at revision ${revision}`;
  switch (kind) {
    case "put":
      return prevKv ? `${head} replacing ${formatRow(prevKv)}` : head;
    case "delete-range":
      return `${head} of ${response.deleted} keys [${prevKvs.map(formatRow).join(", ")}]`;
    case "range": {
      const more = response.more === true ? " and more" : "";
      return `${head} of ${response.count} keys [${kvs.map(formatRow).join(", ")}]${more}`;
    }
    case "txn": {
      const outcome = response.succeeded === true ? "succeeded" : "failed";
      return `${head} that ${outcome} [${responses.map((inner) => formatResponse(inner, true)).join(", ")}]`;
    }
    default:
      return head;
  }
}

function formatRow({ key, value, createRevision, modRevision, version, lease }: AnyRow): string {
  const [name, text] = [key, value].map((part) =>
    typeof part === "string" ? part : decodeAscii(part),
  );
  return (
    `${name}=${text} (created ${createRevision}, modified ${modRevision}, ` +
    `version ${version}, lease ${lease ?? 0n})`
  );
}
