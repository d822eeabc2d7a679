/** Tests both sides of the time limit of an HTTP request, over each version of the protocol. */
import { once } from "node:events";
import { Agent, request as requestHttp1 } from "node:http";
import { connect } from "node:http2";
import { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { startNode } from "../embedded/index.ts";
import { singleNodeOptions } from "../testing/embedded.ts";
import { fakeInactivity, type Timed } from "../testing/inactivity.ts";
import { REQUEST_MS_MAX } from "./connections.ts";

const WATCH = JSON.stringify({ create_request: { key: "YQ==" } });
const ignore = (): void => undefined;

interface Protocol {
  /** The object whose `setTimeout` the server calls. */
  readonly prototype: Timed;
  post(path: string): { readonly request: Writable; readonly response: Promise<Readable> };
}

const PROTOCOLS: Record<string, (url: string) => Protocol> = {
  "HTTP/1.1"(url) {
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => agent.destroy());
    return {
      prototype: Socket.prototype,
      post(path) {
        const request = requestHttp1(url + path, { method: "POST", agent }).on("error", ignore);
        return { request, response: new Promise((resolve) => request.on("response", resolve)) };
      },
    };
  },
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
    return { protocol, idleFor: fakeInactivity(protocol.prototype) };
  }

  test.each(["first", "second"])(
    "a connection's %s request is closed if it stays incomplete for a minute",
    async (which) => {
      const { protocol, idleFor } = await start();
      if (which === "second") {
        const first = protocol.post("/v3/maintenance/status");
        first.request.end("{}");
        await (await first.response).toArray();
      }
      const { request, response } = protocol.post("/v3/kv/put");
      void response.then((body) => body.resume());
      request.write("{");
      const onClose = vi.fn();
      request.on("close", onClose);
      await expect.poll(() => (idleFor(REQUEST_MS_MAX), onClose)).toHaveBeenCalled();
    },
  );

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
