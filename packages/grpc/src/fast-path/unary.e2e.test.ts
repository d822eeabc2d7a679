/** Tests the unary fast path with grpc-js and node:http2 clients. */
import { once } from "node:events";
import { connect, constants, type ClientHttp2Session } from "node:http2";
import { connect as connectSocket, createServer } from "node:net";
import { Client, Metadata, credentials, status } from "@grpc/grpc-js";
import type { ServerOptions, ServiceError } from "@grpc/grpc-js";
import { expect, onTestFinished, test, vi } from "vitest";
import { KV } from "@raftarium/protocol/etcd";
import { listenOnLoopback, servePuts, type PutHandler } from "../testing/servers.ts";
import { StatusError, callUnary } from "../index.ts";

const key = new TextEncoder().encode("fruit");
/**
 * Starts a server that handles Put with `put`. The returned `dial` creates a client with the given
 * options.
 */
async function serve(put: PutHandler, options: ServerOptions = {}) {
  const { address } = await servePuts(put, options);
  const dial = (options = {}): Client => {
    const client = new Client(address, credentials.createInsecure(), options);
    onTestFinished(() => client.close());
    return client;
  };
  return { address, dial };
}

const PUT = {
  ":method": "POST",
  ":path": "/etcdserverpb.KV/Put",
  "content-type": "application/grpc",
};

/** Opens a raw HTTP/2 session, for requests that a grpc-js client would never send. */
function openSession(address: string): ClientHttp2Session {
  const session = connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  return session;
}

const errorOf = (call: Promise<unknown>): Promise<ServiceError> =>
  call.then(
    () => Promise.reject(new Error("expected the call to fail")),
    (error: unknown) => error as ServiceError,
  );

test("calls may use any compression, and a request may not expand beyond the size limit", async () => {
  const { dial } = await serve((call, done) => {
    expect(call.caller.header("raftarium-session")).toBe("7");
    expect(call.caller.peer).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(Math.abs(call.deadlineMs - Date.now() - 60_000)).toBeLessThan(30_000);
    done(null, { header: { revision: BigInt(call.request.value.length) } });
  });
  const metadata = new Metadata();
  metadata.set("raftarium-session", "7");
  for (const options of [0, 1, 2].map((id) => ({ "grpc.default_compression_algorithm": id }))) {
    const settings = { metadata, deadline: Date.now() + 60_000 };
    const request = { key, value: new Uint8Array(500) };
    const response = await callUnary(dial(options), KV.method.put, request, settings);
    expect(response.header?.revision).toBe(500n);
    const large = callUnary(dial(options), KV.method.put, { key, value: new Uint8Array(50_000) });
    await expect(large).rejects.toMatchObject({
      details: expect.stringContaining("larger than") as string,
    });
  }
});

test("a call does not close until the client has read its response", async () => {
  const onClose = vi.fn();
  const received = vi.fn();
  const { address, dial } = await serve((call, done) => {
    if (call.request.key.length > 0) return done(null, {});
    received();
    call.onClose(onClose);
    done(null, { prevKv: { value: new Uint8Array(32 * 1024 * 1024) } });
  });
  // This TCP proxy holds back the response, which is larger than the kernel's socket buffers.
  const proxy = createServer((client) => {
    const server = connectSocket(Number(address.split(":")[1]), "127.0.0.1");
    client.pipe(server).on("error", () => undefined);
    server.on("readable", () => undefined);
    resume = () =>
      server
        .removeAllListeners("readable")
        .pipe(client)
        .on("error", () => undefined);
  });
  let resume = (): unknown => undefined;
  const port = await listenOnLoopback(proxy);
  const settings = { initialWindowSize: 2 ** 31 - 1 };
  const session = connect(`http://127.0.0.1:${port}`, { settings });
  onTestFinished(() => {
    session.destroy();
    proxy.close();
  });
  session.on("connect", () => session.setLocalWindowSize(2 ** 31 - 1));
  const stream = session.request(PUT);
  stream.resume().end(Buffer.alloc(5));
  await expect.poll(() => received).toHaveBeenCalledOnce();
  // These round trips give the server time to send as much of the response as it can.
  const other = dial();
  for (let count = 0; count < 10; count += 1) await callUnary(other, KV.method.put, { key });
  expect(onClose).not.toHaveBeenCalled();
  resume();
  await expect.poll(() => onClose).toHaveBeenCalledOnce();
});

test("a handler's error reaches the client with its code, details and metadata", async () => {
  const metadata = new Metadata();
  metadata.set("raftarium-outcome", "failed");
  const { dial } = await serve((_call, done) =>
    done(new StatusError(status.NOT_FOUND, "no such thing: ä\n%", metadata)),
  );
  const error = await errorOf(callUnary(dial(), KV.method.put, { key }));
  expect(error).toMatchObject({ code: status.NOT_FOUND, details: "no such thing: ä\n%" });
  expect(error.metadata.get("raftarium-outcome")).toEqual(["failed"]);
});

test("an oversized or badly framed message is rejected before it reaches the handler", async () => {
  const put = vi.fn();
  const { address, dial } = await serve(put);
  const large = errorOf(callUnary(dial(), KV.method.put, { key, value: new Uint8Array(1e6) }));
  expect((await large).code).toBe(status.RESOURCE_EXHAUSTED);
  const session = openSession(address);
  const send = (bytes: number[]) => {
    const stream = session.request(PUT);
    const headers = new Promise((resolve) => stream.once("response", resolve));
    stream.write(Buffer.from(bytes));
    return { stream, headers };
  };
  const rejected = { "grpc-status": String(status.INTERNAL) };
  const short = send([0, 0, 0, 0, 9, 1]);
  short.stream.end();
  expect(await short.headers).toMatchObject(rejected);
  // Bytes beyond the declared length are rejected immediately, not buffered until the client ends
  // the stream.
  expect(await send([0, 0, 0, 0, 1, 1, 2]).headers).toMatchObject(rejected);
  expect(put).not.toHaveBeenCalled();
});

test.each([
  ["an expired deadline", { "grpc-timeout": "0n" }, 200, status.DEADLINE_EXCEEDED],
  ["the method GET", { ":method": "GET" }, 405, status.INTERNAL],
])("a request with %s does not reach the handler", async (_, headers, httpStatus, code) => {
  const put = vi.fn<PutHandler>((_call, done) => done(null, {}));
  const { address } = await serve(put);
  const stream = openSession(address).request({ ...PUT, ...headers }, { endStream: false });
  expect((await once(stream.end(Buffer.alloc(5)), "response"))[0]).toMatchObject({
    ":status": httpStatus,
    "grpc-status": String(code),
    "raftarium-outcome": "failed",
  });
  expect(put).not.toHaveBeenCalled();
});

test.each(["", "+proto", "-text"])(
  "a request of the type application/grpc-web%s has no effect, and learns where to go",
  async (suffix) => {
    const put = vi.fn<PutHandler>((_call, done) => done(null, {}));
    const session = openSession((await serve(put)).address);
    const stream = session.request({ ...PUT, "content-type": `application/grpc-web${suffix}` });
    expect((await once(stream.end(Buffer.alloc(5)), "response"))[0]).toMatchObject({
      "content-type": "application/grpc-web+proto",
      "grpc-status": String(status.UNIMPLEMENTED),
      "grpc-message": expect.stringContaining("playground"),
    });
    expect(put).not.toHaveBeenCalled();
  },
);

test.each(["+proto", ";charset=utf-8", " ; charset=utf-8", ", application/grpc"])(
  "a request of the type application/grpc%s is served",
  async (suffix) => {
    const session = openSession((await serve((_call, done) => done(null, {}))).address);
    const stream = session.request({ ...PUT, "content-type": `application/grpc${suffix}` });
    const [trailers] = await once(stream.end(Buffer.alloc(5)).resume(), "trailers");
    expect(trailers).toMatchObject({ "grpc-status": "0" });
  },
);

test("the stream of a rejected request is closed even if the client never ends it", async () => {
  const { address, dial } = await serve((_call, done) => done(null, {}), {
    "grpc.max_concurrent_streams": 2,
  });
  const session = openSession(address);
  const sendRequest = (bytes: Buffer) => {
    const stream = session.request(PUT);
    stream.write(bytes);
    return stream;
  };
  await once(session, "remoteSettings");
  const large = Buffer.from([0, 0, 1, 0, 0, 7]);
  for (let count = 0; count < 5; count += 1) {
    const stream = sendRequest(large);
    const [headers] = (await once(stream, "response")) as [Record<string, string>];
    expect(headers["grpc-status"]).toBe(String(status.RESOURCE_EXHAUSTED));
    await once(stream.resume(), "close");
    expect(stream.rstCode).toBe(0);
  }
  // A grpc-js client still receives the error details.
  const error = await errorOf(callUnary(dial(), KV.method.put, { value: new Uint8Array(1e6) }));
  expect(error.details).toMatch(/^Received message larger than max/);
});

test("a client that cancels thousands of calls keeps its connection and its other open calls", async () => {
  const received: (() => void)[] = [];
  const { address } = await serve((_call, done) => received.push(() => done(null, {})));
  const session = openSession(address);
  const sendRequest = () => {
    const stream = session.request(PUT);
    return stream.on("error", () => undefined).end(Buffer.alloc(5));
  };
  const other = once(sendRequest(), "trailers");
  for (let round = 1; round <= 4; round += 1) {
    const calls = Array.from({ length: 500 }, sendRequest);
    await expect.poll(() => received.length).toBe(1 + round * 500);
    for (const call of calls) call.close(constants.NGHTTP2_CANCEL);
  }
  received[0]?.();
  expect((await other)[0]).toMatchObject({ "grpc-status": "0" });
});

test("a handler is notified when the client cancels the call", async () => {
  const cancelled = vi.fn();
  const client = new AbortController();
  const { dial } = await serve((call, done) => {
    call.onClose(() => {
      cancelled(call.cancelled);
      // Responding to a canceled call must be harmless.
      done(null, {});
    });
    client.abort();
  });
  const { signal } = client;
  const error = await errorOf(callUnary(dial(), KV.method.put, { key }, { signal }));
  expect(error.code).toBe(status.CANCELLED);
  await expect.poll(() => cancelled).toHaveBeenCalledWith(true);
});

test.each([
  ["a text at the limit", "a".repeat(7168), "a".repeat(7168)],
  ["a longer text", "a".repeat(7169), `${"a".repeat(7165)}...`],
  ["a long text with escapes", "😀".repeat(100_000), `${"😀".repeat(597)}...`],
])("an error with %s keeps its status and its start", async (_title, text, details) => {
  const error = new StatusError(status.INVALID_ARGUMENT, text);
  const { dial } = await serve(({ request }, done) => {
    if (request.prevKv) throw error;
    done(error);
  });
  // grpc-js serves a compressed request itself.
  for (const client of [dial(), dial({ "grpc.default_compression_algorithm": 2 })]) {
    for (const prevKv of [false, true]) {
      const received = await errorOf(callUnary(client, KV.method.put, { key, prevKv }));
      expect(received).toMatchObject({ code: status.INVALID_ARGUMENT, details });
    }
  }
});
