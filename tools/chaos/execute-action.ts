/** Executes the actions of a linearizability history through a cluster client. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Action, Outcome } from "@raftarium/linearizability";
import type { Outcome as CallOutcome, RaftClient } from "@raftarium/client";
import { Compare_CompareResult, Compare_CompareTarget, type KV } from "@raftarium/protocol/etcd";
import { bytesOf, textOf } from "./text.ts";

/**
 * Executes an action and returns its outcome, with the result filled into the action on success.
 */
export async function executeAction(
  client: RaftClient,
  action: Action,
  timeoutMs: number,
): Promise<{ action: Action; outcome: Outcome }> {
  const toResult = <Value>(response: CallOutcome<Value>, read: (value: Value) => Action) => {
    if (response.outcome === "ok") return { action: read(response.value), outcome: "ok" } as const;
    return { action, outcome: response.outcome === "failed" ? "fail" : "unknown" } as const;
  };
  switch (action.kind) {
    case "get":
      return toResult(
        await client.range({ key: bytesOf(action.key) }, { timeoutMs }),
        ({ kvs }) => {
          return { ...action, value: kvs[0] === undefined ? null : textOf(kvs[0].value) };
        },
      );
    case "put": {
      const pair = { key: bytesOf(action.key), value: bytesOf(action.value) };
      return toResult(await client.put(pair, { timeoutMs }), () => action);
    }
    case "delete":
      return toResult(
        await client.deleteRange({ key: bytesOf(action.key) }, { timeoutMs }),
        () => action,
      );
    case "cas":
      return toResult(
        await client.txn(compareAndSwapRequest(action), { timeoutMs }),
        ({ succeeded }) => {
          return { ...action, swapped: succeeded };
        },
      );
    case "txn":
      throw new Error("expected a single-key action, got a txn");
  }
}

function compareAndSwapRequest({
  key,
  expected,
  value,
}: Extract<Action, { kind: "cas" }>): MessageInitShape<typeof KV.method.txn.input> {
  const pair = { key: bytesOf(key), value: bytesOf(value) };
  const { EQUAL: result } = Compare_CompareResult;
  const compare =
    expected === null
      ? {
          target: Compare_CompareTarget.VERSION,
          targetUnion: { case: "version" as const, value: 0n },
        }
      : {
          target: Compare_CompareTarget.VALUE,
          targetUnion: { case: "value" as const, value: bytesOf(expected) },
        };
  return {
    compare: [{ key: pair.key, result, ...compare }],
    success: [{ request: { case: "requestPut", value: pair } }],
  };
}
