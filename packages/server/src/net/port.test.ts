/** Tests protocol detection, IPv6 and TCP keep-alive on the node's port. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { networkInterfaces } from "node:os";
import { PassThrough } from "node:stream";
import { text as readText } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { listenForConnections, splitByProtocol } from "./port.ts";

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test.each([
  ["http2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"],
  ["http1", "PUT /v3/kv/put HTTP/1.1\r\n\r\n"],
  ["http1", "GET"],
])(
  "%s is detected from the first bytes however they are split, and no byte is lost",
  async (protocol, text) => {
    for (const chunks of [[text], text.split("")]) {
      const connection = new PassThrough();
      const taken: [string, unknown][] = [];
      const take = (name: string) => () => void taken.push([name, connection.read()]);
      splitByProtocol(connection, { http1: take("http1"), http2: take("http2") });
      let written = "";
      for (const chunk of chunks) {
        connection.write(chunk);
        written += chunk;
        await turn();
        if (taken.length > 0) break;
      }
      expect(taken).toEqual([[protocol, Buffer.from(written)]]);
    }
  },
);

test("the protocol is detected if several chunks were buffered before the first read", async () => {
  // In object mode, `read` returns one chunk at a time, as it does for every stream on Node.js 26.
  const connection = new PassThrough({ objectMode: true });
  for (const chunk of ["P", "R", "I", " * HTTP", "/2.0"]) connection.write(Buffer.from(chunk));
  await turn();
  const taken: string[] = [];
  splitByProtocol(connection, {
    http1: () => void taken.push("http1"),
    http2: () => void taken.push("http2"),
  });
  await turn();
  expect(taken).toEqual(["http2"]);
  expect((await connection.end().toArray()).join("")).toBe("PRI * HTTP/2.0");
});

test("an accepted connection has TCP keep-alive", async ({ skip }) => {
  skip(process.platform !== "linux", "only Linux shows TCP timers in /proc");
  const listening = await listenForConnections("127.0.0.1:0", (socket) => socket.resume());
  const client = connect(listening.port, "127.0.0.1");
  onTestFinished(() => {
    client.destroy();
    listening.close();
  });
  await once(client, "connect");
  const [local, remote] = [listening.port, client.localPort!].map(
    (port) => `0100007F:${port.toString(16).toUpperCase().padStart(4, "0")}`,
  );
  // The columns after the addresses are the state, the queues and the timer; timer 02 is keep-alive.
  const row = new RegExp(`${local} ${remote} \\S+ \\S+ (\\d\\d):`);
  await expect.poll(() => row.exec(readFileSync("/proc/net/tcp", "utf8"))?.[1]).toBe("02");
});

test("[::] accepts connections at each loopback address that the host has", async () => {
  const listening = await listenForConnections("[::]:0", (socket) => socket.end("served"));
  onTestFinished(() => listening.close());
  const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const hasIpv6 = own.some(({ address }) => address === "::1");
  for (const host of hasIpv6 ? ["127.0.0.1", "::1"] : ["127.0.0.1"])
    expect(await readText(connect(listening.port, host))).toBe("served");
});
