/** Tests that a peer's connection can be told from a client's by its first bytes. */
import { connect } from "node:http2";
import { createServer } from "node:net";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { describe, expect, onTestFinished, test } from "vitest";
import { isPeerPreface } from "./peer-preface.ts";
import { UNMIXED_PAIRINGS } from "./testing/peers.ts";

describe.each(UNMIXED_PAIRINGS)("$name", ({ startPeer }) => {
  test("only the preface of a dialing peer is recognized, even if it arrives byte by byte", async () => {
    const verdicts: boolean[] = [];
    const server = createServer((socket) => {
      let start = Buffer.alloc(0);
      socket
        .on("error", () => undefined)
        .on("data", (bytes: Buffer) => {
          for (const byte of bytes) {
            start = Buffer.concat([start, Buffer.of(byte)]);
            const verdict = isPeerPreface(start);
            if (verdict === null) continue;
            verdicts.push(verdict);
            return void socket.destroy();
          }
        });
    });
    onTestFinished(() => void server.close());
    const address = `127.0.0.1:${await listenOnLoopback(server)}`;
    connect(`http://${address}`, { settings: { enablePush: false } }).on("error", () => undefined);
    await expect.poll(() => verdicts).toEqual([false]);
    await startPeer(1, { peers: new Map([[2, address]]) });
    await expect.poll(() => verdicts[1]).toBe(true);
  });
});
