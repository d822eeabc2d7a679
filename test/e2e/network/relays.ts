/**
 * Relays Unix sockets to TCP addresses, so that a process outside a virtual network can connect to
 * its hosts. This script runs on a host of that network:
 *
 *     node relays.ts FILE=HOST:PORT ...
 */
import { connect, createServer } from "node:net";

for (const relay of process.argv.slice(2)) {
  const [path = "", address = ""] = relay.split("=");
  const colon = address.lastIndexOf(":");
  const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
  createServer((downstream) => {
    const upstream = connect(port, host);
    downstream.pipe(upstream).pipe(downstream);
    // When one socket fails or closes, close the other, as if they were a single connection.
    for (const [one, other] of [
      [downstream, upstream],
      [upstream, downstream],
    ] as const) {
      one.on("error", () => other.destroy()).on("close", () => other.destroySoon());
    }
  }).listen(path);
}
process.stdout.write("ready\n");
