/** Tests the limit on stream resets against a server that the test starts on loopback. */
import { once } from "node:events";
import { connect, constants, type ClientHttp2Session, type Http2Session } from "node:http2";
import { connect as connectSocket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { servePuts } from "./testing/servers.ts";
import { interceptStreams } from "./http2-streams.ts";
import { DRAIN_PROBE_MS, RESETS_PER_SECOND, RESET_BURST, ResetBudget } from "./reset-limit.ts";

const PUT = "/etcdserverpb.KV/Put";
const RANGE_STREAM = "/etcdserverpb.KV/RangeStream";
const EMPTY_MESSAGE = Buffer.alloc(5);
const [PING, GOAWAY] = [6, 7];
const ignore = (): void => undefined;

/**
 * Stops the clock, so that the rate limiter's token bucket does not refill during the test on a
 * slow machine.
 */
function freezeClock(): void {
  vi.useFakeTimers({ toFake: ["performance", "setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
}

/**
 * Waits until the condition holds. Used instead of `expect.poll`, which would advance the fake
 * clock.
 */
async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 5));
}

function request(session: ClientHttp2Session, path: string) {
  return session
    .request({ ":method": "POST", ":path": path, "content-type": "application/grpc" })
    .on("error", ignore)
    .end(EMPTY_MESSAGE);
}

function openSession(address: string): ClientHttp2Session {
  const session = connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  return session;
}

test("the stream reset budget allows a burst, refills at a fixed rate, and never exceeds the burst size", () => {
  const budget = new ResetBudget();
  const drain = (nowMs: number): number => {
    let count = 0;
    while (budget.take(nowMs)) count += 1;
    return count;
  };
  expect(drain(0)).toBe(RESET_BURST);
  expect(drain(2000)).toBe(2 * RESETS_PER_SECOND);
  expect(drain(3_600_000)).toBe(RESET_BURST);
});

test("a client that exceeds the stream reset limit gets a GOAWAY, keeps its open call, and can reconnect", async () => {
  freezeClock();
  const pending: (() => void)[] = [];
  const { server, address } = await servePuts((_call, done) => pending.push(() => done(null, {})));
  let serverSession: Http2Session | undefined;
  interceptStreams(server, (stream) => {
    serverSession = stream.session;
    return false;
  });
  const session = openSession(address);
  const goaway = once(session, "goaway");
  const openCall = once(request(session, PUT), "trailers");
  const batch = 1000;
  for (let sent = batch; sent <= RESET_BURST + batch; sent += batch) {
    const calls = Array.from({ length: batch }, () => request(session, PUT));
    await until(() => pending.length === 1 + sent);
    expect(session.closed).toBe(false);
    for (const call of calls) call.close(constants.NGHTTP2_CANCEL);
  }
  expect((await goaway)[0]).toBe(constants.NGHTTP2_NO_ERROR);
  for (let round = 0; round < 2; round += 1) {
    vi.advanceTimersByTime(DRAIN_PROBE_MS);
    await until(() => serverSession?.pendingSettingsAck === false);
  }
  pending[0]!();
  expect((await openCall)[0]).toMatchObject({ "grpc-status": "0" });

  pending.length = 0;
  const nextCall = once(request(openSession(address), PUT), "trailers");
  await until(() => pending.length === 1);
  pending[0]!();
  expect((await nextCall)[0]).toMatchObject({ "grpc-status": "0" });
});

/** Encodes an HTTP/2 frame (RFC 9113, section 4.1). */
function frame(type: number, flags: number, streamId: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header.writeUInt8(type, 3);
  header.writeUInt8(flags, 4);
  header.writeUInt32BE(streamId, 5);
  return Buffer.concat([header, payload]);
}

/**
 * Returns the bytes sent by an HTTP/2 client that opens and resets `count` streams and ignores the
 * server's responses.
 */
function floodOf(path: string, errorCode: number, count: number): Buffer {
  const [HEADERS, RST_STREAM, SETTINGS, END_HEADERS] = [1, 3, 4, 4];
  const fields = [":method", "POST", ":scheme", "http", ":authority", "a", ":path", path];
  fields.push("content-type", "application/grpc");
  // Each field is an HPACK literal without indexing.
  const block = Buffer.from(
    fields.flatMap((text, at) => [...(at % 2 === 0 ? [0] : []), text.length, ...Buffer.from(text)]),
  );
  const frames = [
    Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
    frame(SETTINGS, 0, 0, Buffer.alloc(0)),
    // The first stream stays open, so that the connection outlives the GOAWAY.
    frame(HEADERS, END_HEADERS, 1, block),
  ];
  for (let streamId = 3; streamId <= 2 * count + 1; streamId += 2) {
    frames.push(frame(HEADERS, END_HEADERS, streamId, block));
    frames.push(frame(RST_STREAM, 0, streamId, Buffer.from([0, 0, 0, errorCode])));
  }
  return Buffer.concat([...frames, frame(PING, 0, 0, Buffer.alloc(8))]);
}

/**
 * Returns true if the server has answered the PING that follows the test's stream resets, or has
 * sent a GOAWAY with an error.
 */
function isFloodOver(received: Buffer): boolean {
  for (let at = 0; at + 17 <= received.length; at += 9 + received.readUIntBE(at, 3)) {
    const type = received[at + 3];
    if (type === PING || (type === GOAWAY && received.readUInt32BE(at + 13) !== 0)) return true;
  }
  return false;
}

test.each([
  ["the fast path", "NO_ERROR", PUT],
  ["grpc-js", "CANCEL", RANGE_STREAM],
] as const)(
  "a flood at %s with %s creates a bounded number of streams and is disconnected",
  async (_, code, path) => {
    freezeClock();
    let streamCount = 0;
    const { server, address } = await servePuts(ignore);
    let session: Http2Session | undefined;
    interceptStreams(server, (stream) => {
      session ??= stream.session;
      streamCount += 1;
      return false;
    });
    const socket = connectSocket(Number(address.split(":")[1]), "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    const received: Buffer[] = [];
    socket.on("error", ignore).on("data", (bytes: Buffer) => received.push(bytes));
    socket.write(floodOf(path, constants[`NGHTTP2_${code}`], 3 * RESET_BURST));
    await until(() => isFloodOver(Buffer.concat(received)));
    expect(streamCount).toBeGreaterThan(RESET_BURST);
    // The count exceeds the limit, because the server still parses the bytes that it had already
    // read when it reached the limit.
    expect(streamCount).toBeLessThan(2 * RESET_BURST);
    vi.advanceTimersByTime(2 * DRAIN_PROBE_MS);
    expect(session?.destroyed).toBe(true);
  },
);
