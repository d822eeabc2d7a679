/** Ends a forwarded write in each possible way, and checks what the follower tells its client. */
import { callUnary } from "@raftarium/grpc";
import {
  ENDINGS_AFTER_PROCESSING,
  ENDINGS_BEFORE_PROCESSING,
  serveBrokenCall,
  type Ending,
} from "@raftarium/grpc/testing/broken-calls";
import { bytesOf } from "@raftarium/kv";
import { KV } from "@raftarium/protocol/etcd";
import { expect, test } from "vitest";
import { rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";

async function forwardPut(ending: Ending) {
  await using follower = await serveScriptedNode(1);
  const leader = await serveBrokenCall(ending);
  follower.leaderId = 2;
  follower.addresses[2] = leader.address;
  const put = callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") });
  const result = await put.then(
    () => "ok",
    () => rejectionOf(put),
  );
  return { result, processedCount: leader.processedCount };
}

test.each(ENDINGS_BEFORE_PROCESSING)("a write is forwarded again after $name", async (ending) => {
  expect(await forwardPut(ending)).toEqual({ result: "ok", processedCount: 1 });
});

test.each(ENDINGS_AFTER_PROCESSING)(
  "a forwarded write has an unknown outcome, and is not sent again, after $name",
  async (ending) => {
    const { result, processedCount } = await forwardPut(ending);
    expect(result).toMatch(/^\w+, unknown: /);
    expect(result).not.toMatch(/retry|did not accept/);
    expect(processedCount).toBe(1);
  },
);
