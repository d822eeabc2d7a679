/**
 * A distributed lock. Start this in two terminals: the second waits until the first exits. The
 * fencing token increases with each holder, so the protected resource should reject any token lower
 * than one it has seen. Requires the `raftarium` package (docs/getting-started/install.md).
 */
import { setTimeout } from "node:timers/promises";
import { connectNodes, lock } from "raftarium/client";

const seconds = Number(process.argv[2] ?? 60); // The duration of the job.
const endpoints = process.env["ETCD_ENDPOINTS"];
const { client, close } = connectNodes(
  endpoints ? endpoints.split(",") : ["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"],
);

console.log("waiting for the lock");
const locked = await lock(client, "nightly-job", { ttlSeconds: 30, timeoutMs: Infinity });
if (locked.outcome !== "ok") throw new Error(locked.message);
const { fence, lost, release } = locked.value;

for (let second = 1; second <= seconds && !lost.aborted; second += 1) {
  console.log(`working with the token ${fence}: ${second} of ${seconds}`);
  await setTimeout(1000);
}
console.log(lost.aborted ? "stopping: the lock may have been lost" : "done");
await release();
close();
