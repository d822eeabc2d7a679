/** Tests dialing a name that has dead addresses, and the end of a stream's socket. */
import dns from "node:dns";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { createSecureServer, createServer } from "node:http2";
import { connect, createServer as createTcpServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { PeerStream } from "./peer-stream.ts";
import { createPeerSecurity } from "./peer-tls.ts";
import { hello } from "./testing/raw-client.ts";

const [LIVE, REFUSING, SILENT] = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
const ignore = (): void => undefined;

const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-peers-")));
const pair = authority.node("node");
const files = new CertificateFiles({ ...pair, trustedCaFile: authority.file });
const { secure } = createPeerSecurity(files, false);
const credentials = { cert: readFileSync(pair.certFile), key: readFileSync(pair.keyFile) };

/** Listens without accepting, and fills the backlog. Linux then ignores further connections. */
async function ignoreConnections(host: string, port: number): Promise<void> {
  const worker = new Worker(
    `const { parentPort, workerData } = require("node:worker_threads");
    require("node:net").createServer().listen(workerData, () => {
      parentPort.postMessage("listening");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });`,
    { eval: true, workerData: { host, port, backlog: 1 } },
  );
  onTestFinished(async () => void (await worker.terminate()));
  await once(worker, "message");
  for (let count = 0; count < 2; count += 1)
    await once(connect(port, host).on("error", ignore), "connect");
}

describe.each([
  { name: "without TLS", isSecure: false },
  { name: "with TLS", isSecure: true },
])("$name", ({ isSecure }) => {
  test.for([
    ["connects after a refusing address", [REFUSING, LIVE], /^alive$/],
    ["connects after a silent address", [SILENT, LIVE], /^alive$/],
    ["reports the error of each address", [SILENT, REFUSING], /ETIMEDOUT.*; connection refused/],
    ["times out at a silent last address", [REFUSING, SILENT], /^no answer .* within 400 ms$/],
  ] as const)("a stream %s", async ([, addresses, expected], { skip }) => {
    skip(process.platform !== "linux", "needs several loopback addresses");
    const server = isSecure ? createSecureServer(credentials) : createServer();
    onTestFinished(() => void server.close());
    const port = await listenOnLoopback(server);
    await ignoreConnections(SILENT, port);
    const records = addresses.map((address) => ({ address, family: 4 }));
    const lookup = vi.spyOn(dns, "lookup").mockImplementation((...parameters: unknown[]) => {
      process.nextTick(parameters.at(-1) as () => void, null, records);
    });
    onTestFinished(() => lookup.mockRestore());
    // Only the timers inside Node.js run by themselves, so a busy host cannot cause a timeout.
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const untried = [...addresses];
    const outcome = await new Promise<string>((resolve) => {
      const events = {
        onConnectionAttempt() {
          const isSilent = untried.shift() === SILENT;
          const elapsedMs = !isSilent ? 199 : untried.length > 0 ? 200 : 400;
          process.nextTick(() => vi.advanceTimersByTime(elapsedMs));
        },
        onAlive: () => resolve("alive"),
        onFrame: ignore,
        onEnd: (_code: number, details: string) => resolve(details),
      };
      const options = { connectMs: 200, secure: isSecure ? secure : undefined };
      const stream = new PeerStream(`localhost:${port}`, "direct", events, options);
      onTestFinished(() => stream.close());
    });
    expect(outcome).toMatch(expected);
  });
});

/** Closes a stream whose peer has stopped reading, after writing more than the kernel buffers. */
async function closeStalledStream(stopped?: AbortSignal) {
  const bytes = 16 * 1024 * 1024;
  const server = createSecureServer({ ...credentials, settings: { initialWindowSize: 4 * bytes } });
  onTestFinished(() => void server.close());
  let missingBytes = bytes;
  server.on("session", (session) => session.setLocalWindowSize(4 * bytes));
  server.on("stream", (call) => {
    call.on("error", ignore).on("data", ({ length }: Buffer) => (missingBytes -= length));
  });
  const far = connect(await listenOnLoopback(server), LIVE).on("error", ignore);
  onTestFinished(() => void far.destroy());
  const proxy = createTcpServer((near) => near.on("error", ignore).pipe(far).pipe(near));
  onTestFinished(() => void proxy.close());
  let socket!: Socket;
  const onRoundTrip = vi.fn<() => void>();
  const stream: PeerStream = new PeerStream(
    `${LIVE}:${await listenOnLoopback(proxy)}`,
    "direct",
    { onAlive: () => stream.ping(), onRoundTrip, onFrame: ignore, onEnd: ignore },
    { secure: (target) => (socket = secure(target)), stopped },
  );
  await expect.poll(() => onRoundTrip).toHaveBeenCalled();
  far.cork();
  stream.call.write({ kind: "hello", hello: hello({ cluster: "x".repeat(bytes) }) });
  await expect.poll(() => socket.bytesWritten).toBeGreaterThan(bytes);
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  stream.close();
  return { socket, resume: () => far.uncork(), missingBytes: () => missingBytes };
}

test("a closed stream frees its socket although the peer reads nothing", async () => {
  const { socket } = await closeStalledStream();
  vi.runAllTimers();
  expect(socket.destroyed).toBe(true);
});

test("a closed stream keeps its socket for 2 seconds, but not once its node stops", async () => {
  const controller = new AbortController();
  const { socket } = await closeStalledStream(controller.signal);
  vi.advanceTimersByTime(1900);
  expect(socket.destroyed).toBe(false);
  controller.abort();
  vi.advanceTimersByTime(50);
  expect(socket.destroyed).toBe(true);
});

test("a closed stream still delivers what its socket has buffered", async () => {
  const { resume, missingBytes } = await closeStalledStream();
  vi.useRealTimers();
  resume();
  await expect.poll(missingBytes).toBeLessThanOrEqual(0);
});
