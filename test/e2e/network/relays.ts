/**
 * Ways into a network for a process that is not in it. A host of that network runs this file, and
 * hands on what comes to a socket in the file system, which every process of the machine sees:
 *
 *     node relays.ts FILE=HOST:PORT ...
 */
import { connect, createServer } from "node:net";

for (const relay of process.argv.slice(2)) {
  const [path = "", address = ""] = relay.split("=");
  const colon = address.lastIndexOf(":");
  const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
  createServer((near) => {
    const far = connect(port, host);
    near.pipe(far).pipe(near);
    // Whatever ends one ends the other, as if there were one connection only.
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      one.on("error", () => other.destroy()).on("close", () => other.destroySoon());
    }
  }).listen(path);
}
process.stdout.write("ready\n");
