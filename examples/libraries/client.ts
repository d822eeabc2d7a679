/**
 * Writes and reads a key, in the local cluster or at the given addresses: `node client.js
 * 127.0.0.1:7101,127.0.0.1:7102`.
 */
import { connectNodes, openSession } from "raftarium/client";

const addresses = process.argv[2] ?? "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103";
const { client, close } = connectNodes(addresses.split(","));
const utf8 = new TextDecoder();

// A session deduplicates retries, so each write is applied exactly once.
const opened = await openSession(client);
if (opened.outcome !== "ok") throw new Error(opened.message);
const session = opened.value;

const put = await session.put({ key: "fruit", value: "pear" });
console.log(put.outcome === "ok" ? "written" : `${put.outcome}: ${put.message}`);

const got = await client.range({ key: "fruit" });
if (got.outcome !== "ok") throw new Error(got.message);
for (const { key, value, version } of got.value.kvs) {
  console.log(`${utf8.decode(key)} = ${utf8.decode(value)}, version ${version}`);
}

await session.close();
close();
