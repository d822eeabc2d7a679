/** Counts the bytes that clients may send to a server whose handlers do not respond. */
import { EventEmitter, once } from "node:events";
import { connect, type ClientHttp2Session, type Http2Session } from "node:http2";
import { PassThrough } from "node:stream";
import { create, toBinary } from "@bufbuild/protobuf";
import { PutRequestSchema } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { interceptStreams } from "../http2-streams.ts";
import { servePuts } from "../testing/servers.ts";
import { RequestWindows } from "./request-windows.ts";

const MIB = 1024 * 1024;
const MESSAGE = toBinary(PutRequestSchema, create(PutRequestSchema, { value: Buffer.alloc(MIB) }));
const BODY = Buffer.concat([Buffer.alloc(5), MESSAGE]);
BODY.writeUInt32BE(MESSAGE.length, 1);

/** The budget of 2 MiB allows two wide connections, and 8 MiB to be read ahead. */
async function serve(beforeResponse: () => unknown = () => undefined) {
  const { address, server } = await servePuts(
    (_call, done) => void Promise.resolve(beforeResponse()).then(() => done(null, {})),
    {},
    { messageBytesMax: 2 * MIB, budgetBytes: 2 * MIB },
  );
  // The link counts as fast from the start.
  interceptStreams(server, ({ session }) => {
    session?.setLocalWindowSize(8 * MIB);
    return false;
  });
  return (): ClientHttp2Session => {
    const session = connect(`http://${address}`, { maxSessionMemory: 1000 });
    onTestFinished(() => session.destroy());
    return session;
  };
}

async function put(session: ClientHttp2Session): Promise<void> {
  const headers = { ":method": "POST", ":path": "/etcdserverpb.KV/Put" };
  const stream = session.request({ ...headers, "content-type": "application/grpc" });
  // A rejection has no trailers.
  await once(stream.end(BODY).resume(), "trailers");
}

const windowOf = (session: ClientHttp2Session) => session.remoteSettings.initialWindowSize;

test("the connections with the most recent large requests have wide windows", async () => {
  const open = await serve();
  const sessions = [open(), open(), open()];
  for (const at of [0, 1, 0, 2]) await put(sessions[at]!);
  await expect.poll(() => sessions.map(windowOf)).toEqual([7 * MIB, 65_535, 7 * MIB]);
});

test("concurrent uploads share the window, so that they leave room for other calls", async () => {
  const session = (await serve())();
  const puts = Array.from({ length: 4 }, () => put(session));
  await once(session, "remoteSettings");
  while (windowOf(session) === 65_535) await once(session, "remoteSettings");
  expect(windowOf(session)).toBe((7 * MIB) / 4);
  await Promise.all(puts);
});

test("a burst on a wide connection is held back by narrow windows, and no request is rejected", async () => {
  // No request becomes overdue.
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const events = new EventEmitter();
  let released: Promise<unknown> | null = null;
  const session = (await serve(() => released))();
  await put(session);
  released = once(events, "release");
  const puts = Array.from({ length: 40 }, () => put(session));
  await once(session, "remoteSettings");
  for (let before = 0; session.socket.bytesWritten - before > 1000;) {
    before = session.socket.bytesWritten;
    for (let count = 0; count < 5; count += 1) await new Promise((done) => session.ping(done));
  }
  expect(windowOf(session)).toBe(65_535);
  expect(session.socket.bytesWritten / MIB).toBeLessThan(2 + 8 + 8 + 40 / 8);
  events.emit("release");
  await Promise.all(puts);
  await put(session);
  expect(windowOf(session)).toBe(7 * MIB);
});

test("a client that acknowledges no narrow window overflows at 16 times the budget", () => {
  const windows = new RequestWindows(MIB);
  const session = Object.assign(new EventEmitter(), {
    settings() {},
    state: { effectiveLocalWindowSize: 8 * MIB },
  }) as unknown as Http2Session;
  const [body, onOverflow] = [new PassThrough(), vi.fn<() => void>()];
  windows.widen(session, MIB);
  windows.hold(session, body, onOverflow);
  body.emit("data", { length: 16 * MIB });
  expect(onOverflow).not.toHaveBeenCalled();
  body.emit("data", { length: 1 });
  expect(onOverflow).toHaveBeenCalledOnce();
});
