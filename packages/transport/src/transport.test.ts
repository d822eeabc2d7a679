/** Transports over real sockets, in one process. */
import { createServer } from "node:net";
import { status } from "@grpc/grpc-js";
import type { ObservationBody } from "@raftarium/observer";
import type { Hello } from "@raftarium/protocol";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { TransportOptions } from "./index.ts";
import { LinkGate } from "./index.ts";
import { encodeHello } from "./exchange.ts";
import {
  append,
  envelope,
  heartbeat,
  snapshotChunk,
  vote,
  voteResponse,
} from "@raftarium/node/testing";
import { listen } from "@raftarium/grpc/testing/servers";
import { startPeer } from "./testing/peers.ts";
import type { Peer } from "./testing/peers.ts";
import { dialRaw, frameOf, greet, hello, send } from "./testing/raw.ts";

/** A port where nobody listens. */
async function freePort(): Promise<number> {
  const server = createServer();
  const port = await listen(server);
  await new Promise<void>((resolve) => void server.close(() => resolve()));
  return port;
}

/** Two nodes, 1 and 2, that know each other and are connected both ways. */
async function startPair(
  first: Partial<TransportOptions> = {},
  second: Partial<TransportOptions> = {},
): Promise<[Peer, Peer]> {
  const one = await startPeer(1, first);
  const two = await startPeer(2, { ...second, peers: new Map([[1, one.address]]) });
  one.transport.setPeers(new Map([[2, two.address]]));
  await expect.poll(() => one.states.at(-1)).toBe("2 ready");
  await expect.poll(() => two.states.at(-1)).toBe("1 ready");
  return [one, two];
}

describe("delivery", () => {
  test("requests go out, replies come back, in order, as they were sent", async () => {
    const [one, two] = await startPair();
    const requests = [
      send(one, vote()),
      send(one, append([5, 300])),
      send(one, heartbeat()),
      send(one, snapshotChunk(0, 70_000)),
    ];
    await expect.poll(() => two.received).toHaveLength(4);
    expect(two.received).toEqual(requests);
    const reply = send(two, voteResponse(), { source: 2, target: 1 });
    await expect.poll(() => one.received).toEqual([reply]);
    expect(one.transport.stats()).toMatchObject({ sentMessages: 4, lostMessages: 0 });
    expect(two.transport.stats()).toMatchObject({ receivedMessages: 4, sentMessages: 1 });
  });

  test("a node that is not among the peers is answered all the same", async () => {
    const one = await startPeer(1);
    const stranger = await startPeer(9, { peers: new Map([[1, one.address]]) });
    send(stranger, vote(), { source: 9, target: 1 });
    await expect.poll(() => one.received).toHaveLength(1);
    send(one, voteResponse(), { source: 1, target: 9 });
    await expect.poll(() => stranger.received).toHaveLength(1);
  });

  test("a message to nobody is lost, counted, and reported after send has returned", async () => {
    const one = await startPeer(1);
    const observed: ObservationBody[] = [];
    one.transport.setObserver((body) => observed.push(body));
    const sent = send(one, vote(), { target: 5 });
    expect(observed).toEqual([]);
    await expect.poll(() => observed).toHaveLength(1);
    expect(observed).toMatchObject([
      { kind: "message-dropped", reason: "loss", id: { sequence: sent.sequence }, target: 5 },
    ]);
    expect(one.transport.stats().lostMessages).toBe(1);
  });

  test("what is sent while the first connection is made waits for it", async () => {
    const two = await startPeer(2);
    const one = await startPeer(1, { peers: new Map([[2, two.address]]) });
    const sent = send(one, vote());
    expect(one.states).toEqual(["2 connecting"]);
    await expect.poll(() => two.received).toEqual([sent]);
  });

  test("observers hear of connections and of what is received", async () => {
    const [one, two] = await startPair();
    const observed: ObservationBody[] = [];
    two.transport.setObserver((body) => observed.push(body));
    expect(observed).toEqual([{ kind: "connection-changed", peerId: 1, state: "ready" }]);
    const sent = send(one, vote(), { sentAtUs: 1234 });
    await expect.poll(() => two.received).toHaveLength(1);
    expect(observed.at(-1)).toMatchObject({
      kind: "message-received",
      id: { source: 1, incarnation: 1, sequence: sent.sequence },
      target: 2,
      sentAtUs: 1234,
      message: { kind: "vote", reply: false },
    });
    two.transport.setObserver(null);
    send(one, vote());
    await expect.poll(() => two.received).toHaveLength(2);
    expect(observed).toHaveLength(2);
  });

  test("what arrives goes through the gate", async () => {
    const nowUs = (): number => performance.now() * 1000;
    const gate = new LinkGate({ nodeId: 2, nowUs, random: Math.random });
    const [one, two] = await startPair({}, { gate });
    send(one, vote());
    await expect.poll(() => gate.heldCount).toBe(1);
    expect(two.received).toEqual([]);
    gate.configure({ speed: 1, frozen: false, links: [] });
    await expect.poll(() => two.received).toHaveLength(1);
  });
});

describe("refusals: FAILED_PRECONDITION, and the core sees nothing", () => {
  test.each<[string, Partial<Hello>, RegExp]>([
    ["wrong cluster", { cluster: "other" }, /expected cluster "test", got "other"/],
    ["wrong node", { target: 3 }, /it looked for node 3, this is node 1/],
    ["wrong version", { version: 99 }, /expected protocol version 1, got 99/],
    ["our own id", { source: 1 }, /this is node 1 itself/],
    ["no id", { source: 0 }, /expected id and incarnation of at least 1/],
  ])("%s", async (_name, wrong, reason) => {
    const one = await startPeer(1);
    const { call, error } = greet(one, wrong);
    call.write(frameOf(envelope(vote(), { source: 7, target: 1 })));
    const { code, details } = await error;
    expect(code).toBe(status.FAILED_PRECONDITION);
    expect(details).toMatch(reason);
    expect(one.received).toEqual([]);
    expect(one.refusals).toMatchObject([{ by: "us", reason: expect.stringMatching(reason) }]);
    expect(one.transport.stats().refusals).toBe(1);
  });

  test("a version without leases, once the cluster has had one", async () => {
    let hadLeases = false;
    const [one] = await startPair({ hadLeases: () => hadLeases });
    expect(one.transport.knowsLeases(2)).toBe(true);
    const early = greet(one);
    // It is welcome, and answered.
    await expect.poll(() => early.frames).toHaveLength(1);
    expect(one.transport.knowsLeases(7)).toBe(false);
    hadLeases = true;
    expect((await greet(one).error).details).toMatch(/start it in the version of the others/);
    greet(one, { source: 8, knowsLeases: true });
    await expect.poll(() => one.transport.knowsLeases(8)).toBe(true);
  });

  test("a version without negative lease ids, once the cluster has granted one", async () => {
    let hadNegativeLeaseId = false;
    const [one] = await startPair({ hadNegativeLeaseId: () => hadNegativeLeaseId });
    expect(one.transport.knowsNegativeLeaseIds(2)).toBe(true);
    const older = greet(one, { knowsLeases: true });
    await expect.poll(() => older.frames).toHaveLength(1);
    expect(one.transport.knowsNegativeLeaseIds(7)).toBe(false);
    hadNegativeLeaseId = true;
    expect((await greet(one, { knowsLeases: true }).error).details).toMatch(/negative id/);
  });

  test("a peer with a different state machine is refused, and the error names both", async () => {
    const one = await startPeer(1, { stateMachine: "custom:counter" });
    for (const stateMachine of ["kv", "custom:count", "custom:counter2"]) {
      const two = await startPeer(2, { stateMachine, peers: new Map([[1, one.address]]) });
      await expect
        .poll(() => two.refusals[0]?.reason)
        .toContain(`state machine "custom:counter", which node 1 runs, got "${stateMachine}"`);
      two.stop();
    }
  });

  test.each([
    ["the same state machine", { stateMachine: "custom:counter" }],
    ["an unnamed module", { stateMachine: "custom" }],
    ["an older version that announces no state machine", {}],
  ])("a peer with %s connects in both directions", async (_, options) => {
    const [one, two] = await startPair({ stateMachine: "custom:counter" }, options);
    expect([...one.refusals, ...two.refusals]).toEqual([]);
  });

  test("where clients reach a peer is what it says of itself", async () => {
    const clientUrls = ["http://raft.example:80"];
    const [one, two] = await startPair({ clientUrls });
    for (const { transport } of [one, two]) expect(transport.clientUrlsOf(1)).toEqual(clientUrls);
    expect(one.transport.clientUrlsOf(7)).toBeNull();
    greet(one);
    await expect.poll(() => one.transport.clientUrlsOf(7)).toEqual([]);
  });

  test("a second process with an id that is in use; but the same process may come again", async () => {
    const one = await startPeer(1);
    const first = greet(one);
    await expect.poll(() => first.frames).toHaveLength(1);

    const { code, details } = await greet(one, { instance: 43 }).error;
    expect(code).toBe(status.FAILED_PRECONDITION);
    expect(details).toMatch(/another process with this id is connected/);

    const again = greet(one);
    await expect.poll(() => again.frames).toHaveLength(1);
    // What was on its way on the first stream is taken in; answers go out on the second.
    const late = envelope(vote(), { source: 7, target: 1 });
    first.call.write(frameOf(late));
    first.call.end();
    await first.end;
    expect(one.received).toEqual([late]);
    send(one, voteResponse(), { source: 1, target: 7 });
    await expect.poll(() => again.frames).toHaveLength(2);
    expect(first.frames).toHaveLength(1);
  });

  test("a later start takes over, and the earlier one is refused from then on", async () => {
    const one = await startPeer(1);
    const first = greet(one);
    await expect.poll(() => first.frames).toHaveLength(1);
    const restarted = greet(one, { instance: 43, incarnation: 2 });
    await expect.poll(() => restarted.frames).toHaveLength(1);
    const { code, details } = await greet(one).error;
    expect(code).toBe(status.FAILED_PRECONDITION);
    expect(details).toMatch(/expected incarnation 2 or later, got 1/);
  });

  test("an envelope in another node's name, one before the hello, and bytes that mean nothing", async () => {
    const one = await startPeer(1);
    const frame = (source: number) => frameOf(envelope(vote(), { source, target: 1 }));
    const sent: Buffer[][] = [
      [encodeHello(hello()), frame(8), frame(7)],
      [frame(7)],
      [Buffer.from([0xff, 0xff])],
    ];
    for (const bytes of sent) {
      const { call, error } = dialRaw(one);
      for (const part of bytes) call.write(part);
      expect((await error).code).toBe(status.INVALID_ARGUMENT);
    }
    expect(one.received).toEqual([]);
    expect(one.transport.stats().refusals).toBe(3);
  });

  test("both sides hear of it, and the dialer reports it once however often it tries", async () => {
    const one = await startPeer(1);
    const two = await startPeer(2, { cluster: "other", peers: new Map([[1, one.address]]) });
    await expect.poll(() => one.transport.stats().refusals).toBeGreaterThan(1);
    expect(one.refusals).toHaveLength(1);
    expect(two.refusals).toMatchObject([{ peerId: 1, by: "peer", reason: /expected cluster/ }]);
    expect(two.states).toEqual(["1 connecting", "1 backoff"]);
    expect(two.transport.troubles().get(1)).toMatch(/expected cluster/);
  });

  test("where both refuse each other, neither reports it again and again", async () => {
    const port = await freePort();
    const one = await startPeer(1, { peers: new Map([[2, `127.0.0.1:${port}`]]) });
    await expect.poll(() => one.transport.troubles().get(2)).toMatch(/^connection refused/);
    await startPeer(2, {
      cluster: "other",
      listen: `127.0.0.1:${port}`,
      peers: new Map([[1, one.address]]),
    });
    await expect.poll(() => one.transport.stats().refusals).toBeGreaterThan(3);
    expect(one.refusals.map(({ by }) => by).toSorted()).toEqual(["peer", "us"]);
  });

  test("the dialer refuses whoever answers in another's place", async () => {
    const three = await startPeer(3);
    const one = await startPeer(1, { peers: new Map([[2, three.address]]) });
    await expect.poll(() => one.refusals).toHaveLength(1);
    expect(one.refusals).toMatchObject([
      { peerId: 2, reason: /looked for node 2, this is node 3/ },
    ]);
  });
});

describe("connections", () => {
  test("a peer that restarts on its port is found again, and the break is reported", async () => {
    const [one, two] = await startPair();
    two.stop();
    await expect.poll(() => one.states.at(-1)).toBe("2 backoff");
    expect(one.unreachable).toEqual([2]);
    send(one, vote());
    expect(one.transport.stats().lostMessages).toBe(1);

    const again = await startPeer(2, {
      incarnation: 2,
      listen: two.address,
      peers: new Map([[1, one.address]]),
    });
    await expect.poll(() => one.states.at(-1)).toBe("2 ready");
    await expect.poll(() => again.states.at(-1)).toBe("1 ready");
    const sent = send(one, vote());
    await expect.poll(() => again.received).toEqual([sent]);
    const reply = send(again, voteResponse(), { source: 2, target: 1, incarnation: 2 });
    await expect.poll(() => one.received).toEqual([reply]);
    expect(one.states).toEqual(["2 connecting", "2 ready", "2 backoff", "2 ready"]);
  });

  test("of a peer's several addresses another is tried when one doesn't answer, or stops to", async () => {
    const [first, second] = [await freePort(), await freePort()];
    const peers = new Map([[2, `127.0.0.1:${first},127.0.0.1:${second}`]]);
    const one = await startPeer(1, { peers });
    for (const [at, port] of [second, first].entries()) {
      const two = await startPeer(2, { listen: `127.0.0.1:${port}`, incarnation: at + 1 });
      await expect.poll(() => one.states.at(-1)).toBe("2 ready");
      send(one, vote());
      await expect.poll(() => two.received).toHaveLength(1);
      two.stop();
      await expect.poll(() => one.states.at(-1)).not.toBe("2 ready");
    }
  });

  test("a peer that was away is dialled at once when it comes and dials", async () => {
    const port = await freePort();
    // No timer fires: only the peer itself can bring about another try.
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const one = await startPeer(1, { peers: new Map([[2, `127.0.0.1:${port}`]]) });
    await expect.poll(() => one.states.at(-1)).toBe("2 backoff");
    await startPeer(2, {
      listen: `127.0.0.1:${port}`,
      peers: new Map([[1, one.address]]),
    });
    await expect.poll(() => one.states.at(-1)).toBe("2 ready");
  });

  test("a stream to a process that was started anew since is given up, whatever TCP says", async () => {
    const [one] = await startPair();
    const before = one.states.length;
    await greet(one, { source: 2, incarnation: 1 }).error;
    expect(one.states.slice(before)).toEqual([]);
    greet(one, { source: 2, incarnation: 2 });
    await expect.poll(() => one.states.slice(before)).toEqual(["2 backoff", "2 ready"]);
    expect(one.unreachable).toEqual([2]);
  });

  test("peers can be added, moved and removed", async () => {
    const [one, two] = await startPair();
    const moved = await startPeer(2, { incarnation: 2 });
    one.transport.setPeers(new Map([[2, two.address]]));
    expect(one.states).toEqual(["2 connecting", "2 ready"]);
    one.transport.setPeers(new Map([[2, moved.address]]));
    const sent = send(one, vote());
    await expect.poll(() => moved.received).toEqual([sent]);
    expect(two.received).toEqual([]);
    one.transport.setPeers(new Map());
    send(one, vote());
    expect(one.transport.stats().lostMessages).toBe(1);
    expect(one.transport.connections().size).toBe(0);
  });

  test("an address that nobody could dial is refused by name, and harms no other peer", async () => {
    const two = await startPeer(2);
    const one = await startPeer(1, {
      peers: new Map([
        [3, "127.0.0.1:99999"],
        [2, two.address],
      ]),
    });
    await expect.poll(() => one.states).toContain("2 ready");
    expect(one.transport.connections().get(3)).toBe("backoff");
    expect(one.refusals).toEqual([
      {
        peerId: 3,
        by: "us",
        reason:
          'cannot dial node 3: expected an address such as 127.0.0.1:7101, got "127.0.0.1:99999"',
      },
    ]);
  });

  test("closing ends both directions, and the other side notices", async () => {
    const [one, two] = await startPair();
    one.transport.close();
    await expect.poll(() => two.states.at(-1)).toBe("1 backoff");
    send(two, voteResponse(), { source: 2, target: 1 });
    expect(two.transport.stats().lostMessages).toBe(1);
  });
});
