/** Tests listening on both loopback addresses. */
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

/** Occupies a port on ::1 only, as another project's Vite server would, and returns the port. */
async function occupyIpv6Port(): Promise<number> {
  const server = createNetServer().listen(0, "::1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as { port: number }).port;
}

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === "::1");

test("the server responds on both loopback addresses, and on neither after it is closed", async () => {
  const listening = await listenOnLocalhost(pageServer(), 0);
  const hosts = hasIpv6 ? ["127.0.0.1", "::1"] : ["127.0.0.1"];
  for (const host of hosts) expect(await read(host, listening.port)).toBe("our page");
  await listening.close();
  for (const host of hosts) await expect(read(host, listening.port)).rejects.toThrow("ECONN");
});

test("listening on localhost fails if another program has the port on ::1 only", async ({
  skip,
}) => {
  skip(!hasIpv6, "this host has no IPv6 loopback address");
  const port = await occupyIpv6Port();
  await expect(listenOnLocalhost(pageServer(), port)).rejects.toThrow(
    `cannot listen on [::1]:${port} for the web UI: expected a free port, but another program ` +
      "listens there; choose another with --port",
  );
  // The failed attempt to listen must not leave its IPv4 listener open.
  await expect(read("127.0.0.1", port)).rejects.toThrow("ECONNREFUSED");
});
