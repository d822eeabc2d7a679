/**
 * Writes and reads a key, in the local cluster or at the given addresses: `node client.js
 * 127.0.0.1:7101,127.0.0.1:7102`.
 */
import { bytesOf, connectNodes, openSession, textOf } from "raftarium/client";

const addresses = process.argv[2] ?? "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103";
const { client, close } = connectNodes(addresses.split(","));

// A session deduplicates retries, so each write is applied exactly once.
const opened = await openSession(client);
if (opened.outcome !== "ok") throw new Error(opened.message);
const session = opened.value;

const put = await session.put({ key: bytesOf("fruit"), value: bytesOf("pear") });
console.log(put.outcome === "ok" ? "written" : `${put.outcome}: ${put.message}`);

const got = await client.range({ key: bytesOf("fruit") });
if (got.outcome !== "ok") throw new Error(got.message);
for (const { key, value, version } of got.value.kvs) {
  console.log(`${textOf(key)} = ${textOf(value)}, version ${version}`);
}

await session.close();
close();
