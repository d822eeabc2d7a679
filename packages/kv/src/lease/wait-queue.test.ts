import { bytesOf } from "@raftarium/bytes";
import { expect, test } from "vitest";
import { encodeCommand } from "../codec/command.ts";
import { giveUpPlace, takePlace, waitForTurn, type Line, type LineTxn } from "./wait-queue.ts";
import { createKv } from "../machine.ts";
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
  /** Goes on until it ends, or waits for a change. */
  const walk = <Result>(line: Line<Result>): Result | "waits" => {
    let answer: KvResponse | undefined;
    for (;;) {
      const step = line.next(answer);
      if (step.done === true) return step.value;
      const asked = step.value;
      if (asked.kind === "change") return "waits";
      if (asked.kind === "txn") answer = write(asked);
      else {
        const found = kv.range(asked);
        if (!found.ok) throw new Error(found.message);
        answer = found.response;
      }
    }
  };
  const take = (lease: bigint) => {
    const place = walk(takePlace(NAME, lease, new Uint8Array(0)));
    if (place === "waits") throw new Error("expected a place at once");
    return place;
  };
  for (const id of [1n, 2n]) write({ kind: "lease-grant", id, ttl: 10 });
  return { write, walk, take };
}

test("a node that a client has left does not take the lock away that another node gave it", () => {
  const { write, walk, take } = cluster();
  const before = take(1n);
  // It got no answer from the first node, and asks another.
  const now = take(1n);
  expect(now.createRevision).toBe(before.createRevision);
  expect(walk(waitForTurn(NAME, now))).toBe(true);
  // By now the first node knows that it is gone. Another request of it may even come only now.
  write(giveUpPlace(before, true) as LineTxn);
  expect(giveUpPlace(take(1n), false)).toBeNull();
  expect(walk(waitForTurn(NAME, take(2n)))).toBe("waits");
});

test("who goes for good leaves the line", () => {
  const { write, walk, take } = cluster();
  write(giveUpPlace(take(1n), true) as LineTxn);
  write(giveUpPlace(take(1n), false) as LineTxn);
  expect(walk(waitForTurn(NAME, take(2n)))).toBe(true);
});
