/** Tests that nodes tell each other which auth tokens are in use. */
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import type { ForwardedResponseSender } from "@raftarium/transport";
import { expect, onTestFinished, test, vi } from "vitest";
import { ROOT_LOGIN, serveWithAuth, withToken } from "../testing/auth.ts";
import { rejectionOf, serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const MINUTE_MS = 60_000;

test("a newly started node accepts an old token that is in use at a peer, until the token goes unused", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const wait = (minutes: number) => vi.setSystemTime(Date.now() + minutes * MINUTE_MS);
  await using first = await serveWithAuth();
  const asRoot = await withToken(first, ROOT_LOGIN);
  const read = ({ client }: ServedNode) =>
    callUnary(client, KV.method.range, { key: new Uint8Array(1) }, asRoot);
  for (let count = 0; count < 3; count += 1) {
    wait(4);
    await read(first);
  }

  let isPolled = false;
  await using second = await serveScriptedNode(2, {
    sendToPeer(target, request, onResponse) {
      if (target !== 1) return false;
      const add: ForwardedResponseSender["add"] = (response) => {
        onResponse(response);
        isPolled = true;
      };
      first.services.handleForwarded(2, { id: 1, ...request }, { add, over: false });
      return true;
    },
  });
  const restoring = second.machine.restore();
  for (const chunk of first.machine.snapshot()) restoring.write(chunk);
  restoring.end();
  await expect.poll(() => isPolled).toBe(true);
  await read(second);

  wait(6);
  for (const node of [first, second]) {
    expect(await rejectionOf(read(node))).toContain("invalid auth token");
  }
});
