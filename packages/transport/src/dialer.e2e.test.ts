/** Tests the dialer's handshake checks and send backpressure against a scripted server. */
import { setImmediate } from "node:timers/promises";
import { Server, type ServerDuplexStream } from "@grpc/grpc-js";
import type { Envelope } from "@raftarium/node";
import type { ObservationBody } from "@raftarium/observer";
import type { Hello } from "@raftarium/protocol";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { SERVER_OPTIONS } from "./index.ts";
import { readFrame } from "./direct/framing.ts";
import { append, envelope, heartbeat, snapshotChunk, voteResponse } from "@raftarium/node/testing";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { UNMIXED_PAIRINGS } from "./testing/peers.ts";
import {
  RAW_EXCHANGE_METHOD,
  encodeHello,
  frameOf,
  openAndSendHello,
  hello,
  send,
} from "./testing/raw-client.ts";

type ServerCall = ServerDuplexStream<Buffer, Buffer>;

/**
 * Starts a gRPC server that handles Exchange calls with the given function, and returns its
 * address.
 */
async function startFake(exchangeHandler: (call: ServerCall) => void): Promise<string> {
  const server = new Server(SERVER_OPTIONS);
  server.addService({ exchange: RAW_EXCHANGE_METHOD }, { exchange: exchangeHandler });
  onTestFinished(() => server.forceShutdown());
  return bindGrpcServer(server);
}

const helloOf2 = (overrides: Partial<Hello> = {}): Buffer =>
  encodeHello(hello({ source: 2, target: 1, instance: 5, ...overrides }));

const envelopeOf = (source: number): Buffer => {
  return frameOf(envelope(voteResponse(), { source, target: 1 }));
};

describe.each(UNMIXED_PAIRINGS)("dialer handshake: $first", ({ startPeer }) => {
  test.each<[string, Buffer[], RegExp]>([
    ["a hello from the wrong node", [helloOf2({ source: 4 })], /node 4 answered at its address/],
    ["a hello from another cluster", [helloOf2({ cluster: "other" })], /expected cluster "test"/],
    ["a reply before the hello", [envelopeOf(2), helloOf2()], /expected a hello first/],
    ["a reply from another node", [helloOf2(), envelopeOf(3)], /expected envelopes of node 2/],
    ["a malformed frame", [Buffer.from([0xff, 0xff])], /cannot decode/],
  ])("the dialer rejects %s", async (_name, frames, reason) => {
    const address = await startFake((call) => {
      for (const reply of frames) call.write(reply);
    });
    const one = await startPeer(1, { peers: new Map([[2, address]]) });
    await expect.poll(() => one.refusals).toHaveLength(1);
    expect(one.refusals).toMatchObject([
      { peerId: 2, by: "us", reason: expect.stringMatching(reason) },
    ]);
    expect(one.received).toEqual([]);
    expect(one.states.at(-1)).toBe("2 backoff");
  });

  test.each([
    [4999, "2 ready"],
    [5000, "2 backoff"],
  ])("a hello that takes %i ms leads to the state %s", async (delayMs, state) => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const address = await startFake((call) => {
      vi.advanceTimersByTime(delayMs);
      call.write(helloOf2());
    });
    const one = await startPeer(1, { peers: new Map([[2, address]]) });
    // `expect.poll` would advance the clock.
    while (one.states.length < 2) await setImmediate();
    expect(one.states).toEqual(["2 connecting", state]);
  });
});

describe.each(UNMIXED_PAIRINGS)("backpressure: $first", ({ startPeer }) => {
  /**
   * Starts a fake node 2 that completes the handshake and then reads nothing until `read` is
   * called.
   */
  async function startStalledPeer(): Promise<{ address: string; read(): Envelope[] }> {
    const received: Envelope[] = [];
    let resume = (): void => undefined;
    const address = await startFake((call) => {
      call.once("data", () => {
        call.write(helloOf2());
        call.pause();
        call.on("data", (bytes: Buffer) => {
          const frame = readFrame(bytes);
          if (typeof frame === "object" && frame.kind === "envelope") received.push(frame.envelope);
        });
        call.pause();
        resume = () => call.resume();
      });
    });
    return {
      address,
      read() {
        resume();
        return received;
      },
    };
  }

  test("replies queued for a stream that breaks are dropped and counted as lost", async () => {
    const one = await startPeer(1);
    const { call } = openAndSendHello(one);
    call.pause();
    const reply = () => {
      send(one, voteResponse(), { source: 1, target: 7 });
      return one.transport.stats().sentMessages;
    };
    await expect.poll(reply).toBeGreaterThan(0);
    const flood = 20_000;
    const before = one.transport.stats();
    for (let count = 0; count < flood; count += 1) {
      send(one, voteResponse(), { source: 1, target: 7 });
    }
    call.cancel();
    const counted = () => {
      const { sentMessages, lostMessages, overflowedMessages } = one.transport.stats();
      return sentMessages + lostMessages + overflowedMessages;
    };
    const { sentMessages, lostMessages } = before;
    await expect.poll(counted).toBe(sentMessages + lostMessages + flood);
    expect(one.transport.stats().lostMessages).toBeGreaterThan(lostMessages);
  });

  test("the queue for a peer that does not read stays bounded and keeps the newest messages", async () => {
    const stalled = await startStalledPeer();
    const limits = { messagesMax: 50, bytesMax: 1024 * 1024 };
    const one = await startPeer(1, { limits, peers: new Map([[2, stalled.address]]) });
    await expect.poll(() => one.states.at(-1)).toBe("2 ready");
    const observed: ObservationBody[] = [];
    one.transport.setObserver((body) => observed.push(body));
    let last = send(one, append([20_000]));
    for (let count = 0; count < 300; count += 1) last = send(one, append([20_000]));
    const stats = one.transport.stats();
    expect(stats.queuedMessages).toBeLessThanOrEqual(50);
    expect(stats.queuedBytes).toBeLessThanOrEqual(limits.bytesMax);
    // The stream itself accepts only about one flow-control window of data.
    expect(stats.sentBytes).toBeLessThan(1024 * 1024);
    expect(stats.overflowedMessages + stats.queuedMessages + stats.sentMessages).toBe(301);
    const dropped = () =>
      observed.filter((body) => body.kind === "message-dropped" && body.reason === "overflow");
    await expect.poll(dropped).toHaveLength(one.transport.stats().overflowedMessages);

    await expect.poll(() => stalled.read().at(-1)?.sequence).toBe(last.sequence);
    await expect.poll(() => one.transport.stats().queuedMessages).toBe(0);
  });

  test("heartbeats overtake the chunks of a snapshot", async () => {
    const stalled = await startStalledPeer();
    const one = await startPeer(1, { peers: new Map([[2, stalled.address]]) });
    await expect.poll(() => one.states.at(-1)).toBe("2 ready");
    const chunks = Array.from({ length: 8 }, (_, at) => send(one, snapshotChunk(at, 500_000)));
    const beat = send(one, heartbeat());
    await expect.poll(() => stalled.read().length).toBe(9);
    const order = stalled.read().map(({ sequence }) => sequence);
    // The heartbeat is queued behind only the snapshot chunk that was already being written.
    expect(order.indexOf(beat.sequence)).toBe(1);
    expect(order.filter((sequence) => sequence !== beat.sequence)).toEqual(
      chunks.map(({ sequence }) => sequence),
    );
  });
});
