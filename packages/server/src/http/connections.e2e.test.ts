/** Tests both sides of the time limit of an HTTP request, over each version of the protocol. */
import { once } from "node:events";
import { request as requestHttp1 } from "node:http";
import { connect } from "node:http2";
import { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { startNode } from "../embedded/index.ts";
import { singleNodeOptions } from "../testing/embedded.ts";
import { REQUEST_MS_MAX } from "./connections.ts";

const WATCH = JSON.stringify({ create_request: { key: "YQ==" } });
const ignore = (): void => undefined;

/** A socket or an HTTP/2 stream. */
type Timed = Pick<Socket, "emit"> & { setTimeout(timeoutMs: number): unknown };

interface Protocol {
  /** The object whose `setTimeout` the server calls. */
  readonly prototype: Timed;
  post(path: string): { readonly request: Writable; readonly response: Promise<Readable> };
}

const PROTOCOLS: Record<string, (url: string) => Protocol> = {
  "HTTP/1.1": (url) => ({
    prototype: Socket.prototype,
    post(path) {
      const request = requestHttp1(url + path, { method: "POST", agent: false }).on(
        "error",
        ignore,
      );
      onTestFinished(() => void request.destroy());
      return { request, response: new Promise((resolve) => request.on("response", resolve)) };
    },
  }),
  "HTTP/2"(url) {
    const session = connect(url).on("error", ignore);
    onTestFinished(() => session.destroy());
    // Node.js does not export the class that a client's and a server's streams share.
    const stream = session.request({ ":path": "/version" }).on("error", ignore).resume();
    return {
      prototype: Object.getPrototypeOf(Object.getPrototypeOf(stream)) as Timed,
      post(path) {
        const request = session.request({ ":method": "POST", ":path": path }).on("error", ignore);
        return { request, response: Promise.resolve(request) };
      },
    };
  },
};

describe.each(Object.entries(PROTOCOLS))("over %s", (_name, connectTo) => {
  async function start() {
    const node = await startNode(singleNodeOptions());
    onTestFinished(() => node.stop());
    const protocol = connectTo(`http://${node.address}`);
    // Fake timers do not reach the inactivity timers of sockets and streams.
    const timeoutsMs = new Map<Timed, number>();
    const spy = vi.spyOn(protocol.prototype, "setTimeout");
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(function (this: Timed, timeoutMs: number, onTimeout?: () => void) {
      if (onTimeout !== undefined) (this as Socket).once("timeout", onTimeout);
      timeoutsMs.set(this, timeoutMs);
      return this;
    });
    const idleFor = (idleMs: number): void => {
      for (const [timed, timeoutMs] of timeoutsMs)
        if (timeoutMs > 0 && timeoutMs <= idleMs) timed.emit("timeout");
    };
    return { protocol, idleFor };
  }

  test("a request that stays incomplete for a minute is closed", async () => {
    const { protocol, idleFor } = await start();
    const { request, response } = protocol.post("/v3/kv/put");
    void response.then((body) => body.resume());
    request.write("{");
    const onClose = vi.fn();
    request.on("close", onClose);
    await expect.poll(() => (idleFor(REQUEST_MS_MAX), onClose)).toHaveBeenCalled();
  });

  test("a response may stay idle for any time once its request is complete", async () => {
    const { protocol, idleFor } = await start();
    const watch = protocol.post("/v3/watch");
    watch.request.end(WATCH);
    const response = (await watch.response).on("error", ignore);
    let text = "";
    response.on("data", (chunk: Buffer) => (text += String(chunk)));
    await expect.poll(() => text).toContain('"created":true');

    const closed = once(response, "close").catch(ignore);
    idleFor(Infinity);
    protocol.post("/v3/kv/put").request.end(JSON.stringify({ key: "YQ==", value: "Yg==" }));
    await Promise.race([once(response, "data"), closed]);
    expect(text).toContain('"value":"Yg=="');
  });
});
