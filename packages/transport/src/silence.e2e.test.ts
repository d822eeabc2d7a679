/**
 * Tests connections that go silent without closing, because of packet loss, a paused peer or a slow
 * link.
 */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createHello } from "./handshake.ts";
import { PeerStream } from "./peer-stream.ts";
import { envelope, snapshotChunk, vote, voteResponse } from "@raftarium/node/testing";
import { startTcpProxy, type TcpProxy } from "./testing/tcp-proxy.ts";
import { PAIRINGS, type Peer } from "./testing/peers.ts";
import { collectUncaught } from "./testing/uncaught.ts";

describe.each(PAIRINGS)("$name", ({ first, startPeer }) => {
  /** Starts node 1, which dials node 2 through a TCP proxy. Node 2 does not dial node 1. */
  async function startPair(
    failsRequestsOnSilence = false,
  ): Promise<{ one: Peer; two: Peer; proxy: TcpProxy }> {
    const two = await startPeer(2, {
      onRequest: (_source, { id }, responses) =>
        responses.add({ id, code: 0, details: "", message: new Uint8Array(0), headers: [] }),
    });
    const proxy = await startTcpProxy(two.address);
    const one = await startPeer(1, {
      peers: new Map([[2, proxy.address]]),
      timeouts: { silenceMs: 200, connectMs: 200 },
      failsRequestsOnSilence,
    });
    await expect.poll(() => one.states.at(-1)).toBe("2 ready");
    return { one, two, proxy };
  }

  test("a silent stream is replaced by a new one that carries both requests and replies", async () => {
    const { one, two, proxy } = await startPair();
    proxy.silence();
    const lost = envelope(vote());
    one.transport.send(lost);
    await expect
      .poll(() => one.states)
      .toEqual(["2 connecting", "2 ready", "2 backoff", "2 ready"]);
    expect(one.unreachable).toEqual([2]);
    const sent = envelope(vote());
    one.transport.send(sent);
    await expect.poll(() => two.received).toEqual([sent]);
    const reply = envelope(voteResponse(), { source: 2, target: 1 });
    two.transport.send(reply);
    await expect.poll(() => one.received).toEqual([reply]);
    expect(one.transport.stats().lostMessages).toBe(0);
  });

  test("data on a stream that was presumed dead and replaced is still delivered if the stream was only slow", async () => {
    const { one, two, proxy } = await startPair();
    proxy.silence();
    const chunk = envelope(snapshotChunk(0, 100_000));
    one.transport.send(chunk);
    await expect.poll(() => one.unreachable).toEqual([2]);
    proxy.resume();
    await expect.poll(() => two.received).toEqual([chunk]);
  });

  test("a paused peer keeps its stream and loses no messages", async () => {
    const { one, two, proxy } = await startPair();
    const { connectionCount: made } = proxy;
    proxy.pause();
    const sent = envelope(vote());
    one.transport.send(sent);
    // Wait until the dialer suspects that the stream is dead and opens a second connection, which
    // also gets no response.
    await expect.poll(() => proxy.connectionCount).toBeGreaterThan(made);
    proxy.resume();
    await expect.poll(() => two.received).toEqual([sent]);
    const reply = envelope(voteResponse(), { source: 2, target: 1 });
    const sendReply = () => {
      two.transport.send(reply);
      return one.received;
    };
    await expect.poll(sendReply).toContainEqual(reply);
  });

  test("requests forwarded to a silent peer either fail or keep waiting, as configured", async () => {
    const request = { method: "/a.B/C", message: new Uint8Array(1), patienceMs: 1, headers: [] };
    for (const failsRequestsOnSilence of [true, false]) {
      const { one, proxy } = await startPair(failsRequestsOnSilence);
      const { connectionCount: made } = proxy;
      proxy.pause();
      const onResponse = vi.fn();
      expect(one.transport.forward(2, request, onResponse)).toBe(true);
      // Wait for a second connection, which shows that the transport has given up on the silent
      // stream.
      await expect.poll(() => proxy.connectionCount).toBeGreaterThan(made);
      if (failsRequestsOnSilence) {
        await expect.poll(() => onResponse).toHaveBeenCalledExactlyOnceWith(null);
        expect(one.transport.forward(2, request, onResponse)).toBe(false);
      }
      proxy.resume();
      if (failsRequestsOnSilence) continue;
      await expect.poll(() => onResponse.mock.calls).toMatchObject([[{ code: 0 }]]);
    }
  });

  test("a connection reset at any point causes no uncaught error, stack trace or refusal", async () => {
    const printed = vi.spyOn(console, "error");
    onTestFinished(() => printed.mockRestore());
    const uncaught = collectUncaught();
    const two = await startPeer(2);
    const proxy = await startTcpProxy(two.address);
    const identity = { cluster: "test", nodeId: 1, incarnation: 1, instance: 1 };
    let responses = 0;
    const ends: string[] = [];
    const streams: PeerStream[] = [];
    for (let round = 0; round < 80; round += 1) {
      const stream = new PeerStream(proxy.address, first, {
        onFrame: () => (responses += 1),
        onEnd: (_code, details) => ends.push(details),
      });
      stream.call.write({ kind: "hello", hello: createHello(2, identity) });
      for (let turns = 0; turns < round % 20; turns += 1) {
        stream.call.write({ kind: "envelope", envelope: envelope(snapshotChunk(0, 2000)) });
        two.transport.send(envelope(voteResponse(), { source: 2, target: 1 }));
        await new Promise((resolve) => setImmediate(resolve));
      }
      proxy.reset();
      stream.ping();
      two.transport.send(envelope(voteResponse(), { source: 2, target: 1 }));
      // Close half of the streams immediately. The other half stay open, so those that have connected
      // see the connection reset before they are closed.
      if (round % 2 === 0) stream.close();
      else streams.push(stream);
    }
    await expect.poll(() => ends.length).toBeGreaterThan(streams.length / 2);
    for (const stream of streams) stream.close();
    expect(uncaught).toEqual([]);
    expect(printed).not.toHaveBeenCalled();
    expect(two.refusals).toEqual([]);
    expect(two.received.length).toBeGreaterThan(0);
    expect(responses).toBeGreaterThan(0);
  });
});
