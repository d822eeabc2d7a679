import { once } from "node:events";
import { createServer, get, type Server } from "node:http";
import { createServer as createNetServer } from "node:net";
import { networkInterfaces } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { listenOnLocalhost } from "./localhost.ts";

function pageServer(): Server {
  return createServer((_request, response) => void response.end("our page"));
}

function read(host: string, port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ host, port, agent: false }, (response) => {
      response.setEncoding("utf8").on("data", resolve);
    }).on("error", reject);
  });
}

/** Takes a port of ::1, as Vite's server of some other project does. */
async function another(): Promise<number> {
  const server = createNetServer().listen(0, "::1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as { port: number }).port;
}

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === "::1");

test("the page answers on both addresses of localhost, and on neither after the end", async () => {
  const listening = await listenOnLocalhost(pageServer(), 0);
  const hosts = hasIpv6 ? ["127.0.0.1", "::1"] : ["127.0.0.1"];
  for (const host of hosts) expect(await read(host, listening.port)).toBe("our page");
  await listening.close();
  for (const host of hosts) await expect(read(host, listening.port)).rejects.toThrow("ECONN");
});

test.runIf(hasIpv6)("a port that another program has on ::1 alone is taken", async () => {
  const port = await another();
  await expect(listenOnLocalhost(pageServer(), port)).rejects.toThrow(
    `cannot listen on [::1]:${port} for the page: expected a free port, but another program ` +
      "listens there; choose another with --port",
  );
  // Nothing of the attempt is left.
  await expect(read("127.0.0.1", port)).rejects.toThrow("ECONNREFUSED");
});
