/** Starts three node processes that reach each other through slow links. */
import { freePorts } from "@raftarium/supervisor";
import { startLinkProxy, type Link } from "../../support/link-proxy.ts";
import { startCluster, type TestCluster } from "./cluster.ts";

/** The members' own addresses stay free of delay, like those of nodes next to the client. */
export async function startDistantCluster(
  link: Link,
  settings: object,
  directory?: string,
  start: typeof startCluster = startCluster,
): Promise<TestCluster> {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const proxies = await Promise.all(addresses.map((address) => startLinkProxy(address, link)));
  const peers = proxies.map(({ address }, index) => ({ id: index + 1, address }));
  const cluster = await start(
    3,
    { ...settings, peers },
    directory,
    addresses.map((address) => ({
      address,
      target: address,
      inside: (program, args) => [program, ...args],
    })),
  );
  return {
    ...cluster,
    async close() {
      await cluster.close();
      for (const proxy of proxies) proxy.close();
    },
  };
}
