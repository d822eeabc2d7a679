/** Tests the guards of the accepting side against a scripted HTTP/2 client. */
import { once } from "node:events";
import { connect, type ClientHttp2Stream } from "node:http2";
import { envelope, snapshotChunk, voteResponse } from "@raftarium/node/testing";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { EXCHANGE_PATH, FRAME_BYTES_MAX } from "./exchange.ts";
import { UNMIXED_PAIRINGS, type Peer } from "./testing/peers.ts";
import { encodeHello, frameOf, hello, send, withPrefix } from "./testing/raw-client.ts";

const HELLO = withPrefix(encodeHello(hello()));

function dial({ address }: Peer): ClientHttp2Stream {
  const session = connect(`http://${address}`).on("error", () => undefined);
  onTestFinished(() => session.destroy());
  const headers = { ":method": "POST", ":path": EXCHANGE_PATH, "content-type": "application/grpc" };
  return session.request(headers).on("error", () => undefined);
}

/** Resolves once the server has read what was written before. */
const roundTrip = (stream: ClientHttp2Stream): Promise<unknown> =>
  new Promise((resolve) => stream.session!.ping(resolve));

describe.each(UNMIXED_PAIRINGS)("$first", ({ first, startPeer }) => {
  test("an oversized hello is refused even if its prefix arrives byte by byte", async () => {
    const one = await startPeer(1);
    const stream = dial(one);
    const bytes = withPrefix(Buffer.alloc(20_000));
    for (const byte of bytes.subarray(0, 5)) {
      await new Promise((resolve) => stream.write(Buffer.of(byte), resolve));
      await roundTrip(stream);
    }
    stream.write(bytes.subarray(5));
    await expect.poll(() => one.refusals).toHaveLength(1);
    expect(one.refusals[0]?.reason).toMatch(/hello of at most .* got 20000 bytes/);
  });

  test.each([
    [
      "an unparsable",
      () => withPrefix(Buffer.alloc(2, 0xff)),
      [
        first === "connect"
          ? /^cannot decode a frame: parse binary/
          : /^cannot decode .* do not parse/,
      ],
    ],
    ["an oversized", () => withPrefix(Buffer.alloc(FRAME_BYTES_MAX + 1)).subarray(0, 5), []],
    ["a compressed", () => Buffer.of(1, 0, 0, 0, 1, 0), []],
  ])("%s frame ends the call, which is released despite unread data", async (_, bad, reasons) => {
    const one = await startPeer(1);
    const stream = dial(one).resume();
    stream.write(HELLO);
    await once(stream, "response");
    const next = frameOf(envelope(snapshotChunk(0, 500_000), { source: 7, target: 1 }));
    stream.write(Buffer.concat([bad(), withPrefix(next)]));
    expect(await once(stream, "trailers")).toContainEqual(
      expect.objectContaining({ "grpc-status": "3" }),
    );
    await expect.poll(() => one.streams.map(({ destroyed }) => destroyed)).toEqual([true]);
    expect(one.received).toEqual([]);
    expect(one.refusals.map(({ reason }) => reason)).toEqual(
      reasons.map((reason) => expect.stringMatching(reason)),
    );
  });

  test("a replaced stream delivers messages for 15 seconds, and only that stream then ends", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const one = await startPeer(1);
    const [replaced, current] = [dial(one).resume(), dial(one).resume()];
    for (const stream of [replaced, current]) {
      stream.write(HELLO);
      await once(stream, "response");
    }
    const message = withPrefix(frameOf(envelope(voteResponse(), { source: 7, target: 1 })));
    const deliver = async (stream: ClientHttp2Stream): Promise<number> => {
      await new Promise((resolve) => stream.write(message, resolve));
      await roundTrip(stream);
      return one.received.length;
    };
    vi.advanceTimersByTime(14_999);
    expect(await deliver(replaced)).toBe(1);
    vi.advanceTimersByTime(1);
    await once(replaced, "trailers");
    expect(await deliver(current)).toBe(2);
  });

  test("replies to a peer that does not read are dropped instead of buffered without limit", async () => {
    const one = await startPeer(1, { limits: { messagesMax: 1000, bytesMax: 2 ** 20 } });
    const stream = dial(one);
    stream.write(HELLO);
    await once(stream, "response");
    while (one.transport.stats().overflowedMessages === 0) {
      expect(one.transport.stats().sentMessages).toBeLessThan(30_000);
      for (let count = 0; count < 500; count += 1)
        send(one, voteResponse(), { source: 1, target: 7 });
      await roundTrip(stream);
    }
  });
});
