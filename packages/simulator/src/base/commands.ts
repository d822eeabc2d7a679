/** Converts client actions to key-value commands, and responses to comparable results. */
import type { Action, KeyValue, Value } from "@raftarium/linearizability";
import type {
  Compare,
  KvResponse,
  Operation,
  OperationResponse,
  RangeRequest,
  RangeResponse,
} from "@raftarium/kv";
import { decodeAscii, encodeAscii } from "@raftarium/sim-environment/base/text";
import { KEY_PREFIX, deleteAllOf } from "@raftarium/sim-environment/base/workload-keys";
import { isDeleteAll, type ComparableResult } from "../checks/reference-model.ts";

/** Returns the keys that a read-only action reads, or null if the action writes. */
export function keysRead(action: Action): readonly string[] | null {
  if (action.kind === "get") return [action.key];
  if (action.kind !== "txn" || action.compare.length + action.writes.length > 0) return null;
  return action.reads.map(({ key }) => key);
}

/**
 * Returns the request for an action. The bytes of a write are unique per request, so
 * a log entry identifies its request.
 * @param isRetry true if the action is a retry, whose bytes must differ from the earlier request's.
 */
export function operationOf(action: Action, requestId: number, isRetry: boolean): Operation {
  const keys = keysRead(action);
  if (keys !== null) return rangeRequestOf(...keys);
  // This extra comparison makes the encoded command unique. It is always true, because no client
  // writes such a key.
  const mark = isRetry ? [compareOf({ key: `request ${requestId}`, value: null })] : [];
  switch (action.kind) {
    case "get":
      return rangeRequestOf(action.key);
    case "put":
      if (!isRetry) return writeOf(action);
      return {
        kind: "txn",
        compare: mark,
        success: [writeOf(action)],
        failure: [],
      };
    case "delete":
      // The request id in the range end makes the encoded command unique. The range still contains
      // no other workload key.
      return {
        kind: "delete-range",
        key: encodeAscii(action.key),
        rangeEnd: encodeAscii(`${action.key}\0${requestId}`),
      };
    case "cas":
      return {
        kind: "txn",
        compare: [...mark, compareOf({ key: action.key, value: action.expected })],
        success: [writeOf({ key: action.key, value: action.value })],
        failure: [rangeRequestOf(action.key)],
      };
    case "txn":
      if (isDeleteAll(action)) {
        const put = action.writes.find(({ value }) => value !== null);
        if (put === undefined) return deleteAllOf(requestId);
        const all = { key: encodeAscii(KEY_PREFIX), rangeEnd: Uint8Array.of(0) };
        const success: Operation[] = [{ kind: "delete-range", ...all }, writeOf(put)];
        return { kind: "txn", compare: mark, success, failure: [] };
      }
      return {
        kind: "txn",
        compare: [...mark, ...action.compare.map(compareOf)],
        success: [
          ...action.writes.map(writeOf),
          ...action.reads.map(({ key }) => rangeRequestOf(key)),
        ],
        failure: action.reads.map(({ key }) => rangeRequestOf(key)),
      };
  }
}

function compareOf({ key, value }: KeyValue): Compare {
  const range = { key: encodeAscii(key), result: "equal" as const };
  return value === null
    ? { ...range, target: "version", operand: 0 }
    : { ...range, target: "value", operand: encodeAscii(value) };
}

function writeOf({ key, value }: KeyValue): Operation {
  return value === null
    ? { kind: "delete-range", key: encodeAscii(key) }
    : { kind: "put", key: encodeAscii(key), value: encodeAscii(value) };
}

export function rangeRequestOf(...keys: readonly string[]): RangeRequest {
  const [key] = keys;
  if (keys.length === 1) return { kind: "range", key: encodeAscii(key!) };
  const [first, rangeEnd] = [encodeAscii(KEY_PREFIX), encodeAscii(`${KEY_PREFIX}~`)];
  return { kind: "range", key: first, rangeEnd };
}

export function toActionResult(response: KvResponse, action: Action): ComparableResult {
  const { revision } = response;
  switch (response.kind) {
    case "range": {
      const found = new Map(
        response.kvs.map(({ key, value }) => [decodeAscii(key), decodeAscii(value)]),
      );
      const values = (keysRead(action) ?? []).map((key) => found.get(key) ?? null);
      return { revision, succeeded: true, values };
    }
    case "delete-range":
      return { revision, succeeded: action.kind === "txn" || response.deleted > 0, values: [] };
    case "txn": {
      const { succeeded, responses } = response;
      return { revision, succeeded, values: valuesOf(responses) };
    }
    default:
      return { revision, succeeded: true, values: [] };
  }
}

function valuesOf(responses: readonly OperationResponse[]): readonly Value[] {
  return responses.flatMap((response) => (response.kind === "range" ? [valueOf(response)] : []));
}

function valueOf(response: RangeResponse): Value {
  const found = response.kvs[0];
  return found === undefined ? null : decodeAscii(found.value);
}

/** Returns the action with its result fields filled in from the response. */
export function withResult(action: Action, result: ComparableResult): Action {
  switch (action.kind) {
    case "get":
      return { ...action, value: result.values[0] ?? null };
    case "cas":
      return { ...action, swapped: result.succeeded };
    case "txn": {
      const reads = action.reads.map(({ key }, at) => ({ key, value: result.values[at] ?? null }));
      return { ...action, reads, succeeded: result.succeeded };
    }
    case "put":
    case "delete":
      return action;
  }
}
