/** Tests calls whose timeout follows a cluster's time. */
import { createRouterTransport } from "@connectrpc/connect";
import { KV } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { ScaledClock, createClusterTimeCall } from "./cluster-time.ts";

function refuse(): never {
  throw new Error("the node is down");
}

test("a put skips a node that is down, and its timeout slows and freezes with the clock", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const silent = createRouterTransport((router) =>
    router.rpc(KV.method.put, () => new Promise<never>(() => {})),
  );
  const endpoints = [
    { name: "down", connect: refuse },
    { name: "silent", connect: () => silent },
  ];
  const clock = new ScaledClock();
  const replies: unknown[] = [];
  const call = createClusterTimeCall(endpoints, clock);
  void call(KV.method.put, {}, "write", { timeoutMs: 2000 }).then((reply) => replies.push(reply));
  await vi.advanceTimersByTimeAsync(1000);
  clock.setRate(0);
  await vi.advanceTimersByTimeAsync(60_000);
  clock.setRate(0.25);
  await vi.advanceTimersByTimeAsync(3999);
  expect(replies).toEqual([]);
  await vi.advanceTimersByTimeAsync(1);
  expect(replies).toMatchObject([{ outcome: "unknown", endpoint: "silent", attempts: 2 }]);
});

test("a put that finds every node down has failed, because it was never sent", async () => {
  const call = createClusterTimeCall([{ name: "down", connect: refuse }], new ScaledClock());
  const reply = await call(KV.method.put, {}, "write", { timeoutMs: 20 });
  expect(reply).toMatchObject({ outcome: "failed" });
});
