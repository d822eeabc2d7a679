/** Tests of the wait queue when a client disconnects or retries on another node. */
import { bytesOf } from "@raftarium/bytes";
import { expect, test } from "vitest";
import { encodeCommand } from "../codec/command.ts";
import {
  abandonEntry,
  enqueue,
  waitUntilFirst,
  type QueueProcedure,
  type QueueTxn,
} from "./wait-queue.ts";
import { createKv } from "../state-machine.ts";
import type { KvResponse } from "../types.ts";

const NAME = bytesOf("jobs");

function cluster() {
  const kv = createKv();
  let index = 0;
  const write = (command: Parameters<typeof encodeCommand>[0]): KvResponse => {
    index += 1;
    const { result } = kv.apply(encodeCommand(command), index);
    if (!result.ok) throw new Error(result.message);
    return result.response;
  };
  /** Runs a queue procedure until it returns or has to wait for a change. */
  const run = <Result>(procedure: QueueProcedure<Result>): Result | "waits" => {
    let response: KvResponse | undefined;
    for (;;) {
      const step = procedure.next(response);
      if (step.done === true) return step.value;
      const request = step.value;
      if (request.kind === "change") return "waits";
      if (request.kind === "txn") response = write(request);
      else {
        const found = kv.range(request);
        if (!found.ok) throw new Error(found.message);
        response = found.response;
      }
    }
  };
  const join = (lease: bigint) => {
    const entry = run(enqueue(NAME, lease, new Uint8Array(0)));
    if (entry === "waits") throw new Error("expected enqueue to complete without waiting");
    return entry;
  };
  for (const id of [1n, 2n]) write({ kind: "lease-grant", id, ttl: 10 });
  return { write, run, join };
}

test("after a client retries a lock request on another node, the first node's cleanup does not release the lock", () => {
  const { write, run, join } = cluster();
  const before = join(1n);
  // The client gets no response from the first node and retries on another.
  const now = join(1n);
  expect(now.createRevision).toBe(before.createRevision);
  expect(run(waitUntilFirst(NAME, now))).toBe(true);
  // The first node now notices the disconnect. A delayed request from the client may also arrive.
  write(abandonEntry(before, true) as QueueTxn);
  expect(abandonEntry(join(1n), false)).toBeNull();
  expect(run(waitUntilFirst(NAME, join(2n)))).toBe("waits");
});

test("a client that disconnects without retrying is removed from the wait queue", () => {
  const { write, run, join } = cluster();
  write(abandonEntry(join(1n), true) as QueueTxn);
  write(abandonEntry(join(1n), false) as QueueTxn);
  expect(run(waitUntilFirst(NAME, join(2n)))).toBe(true);
});

test("a delayed request that is canceled after its write does not release the lock that its retry holds", () => {
  const { write, run, join } = cluster();
  expect(run(waitUntilFirst(NAME, join(1n)))).toBe(true);
  write(abandonEntry(join(1n), true) as QueueTxn);
  expect(run(waitUntilFirst(NAME, join(2n)))).toBe("waits");
});

test("a client that cancels its retry while it waits is removed from the wait queue", () => {
  const { write, run, join } = cluster();
  join(2n);
  const entry = join(1n);
  write(abandonEntry(join(1n), true) as QueueTxn);
  expect(run(waitUntilFirst(NAME, entry))).toBe(false);
});
