/** Lets a release write a data directory and a backup of the key-value store. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type * as Server from "../../apps/raftarium/libraries/server.ts";
import { eventually } from "../../test/e2e/processes/spawn.ts";
import type { Checkout } from "./checkout.ts";
import { fetchText, loadClient } from "./outputs.ts";

export const ROOT_USER = { name: "root", password: "secret" };

/** Returns the options of a cluster's only node. Its address has no port, so it is the same in every run. */
export function onlyNodeOptions(dataDir: string, snapshotEntries = 50_000): Server.StartOptions {
  const address = "127.0.0.1:0";
  return {
    id: 1,
    listen: address,
    peers: [{ id: 1, address }],
    dataDir,
    timing: { requestTimeoutMs: 60_000 },
    limits: { segmentBytes: 64 * 1024, snapshotEntries },
  };
}

async function waitForSnapshot(dataDir: string): Promise<void> {
  await eventually("a snapshot", () =>
    readdirSync(dataDir).some((file) => /^snapshot-\d+$/.test(file)),
  );
}

type Request = readonly [path: string, body: object];

const ALL_KEYS = { key: btoa("\0"), range_end: btoa("\0") };

/** Returns one write of each kind, on names that end with `id`. */
function writesOf(id: number): Request[] {
  const [key, other, name] = [btoa(`key-${id}`), btoa(`\xff\0-${id}`), `name-${id}`];
  return [
    ["lease/grant", { ID: id, TTL: 3600 }],
    ["lease/grant", { ID: -id, TTL: 3600 }],
    ["kv/put", { key, value: btoa("\0\xff"), lease: id }],
    ["kv/put", { key: other, lease: -id }],
    ["lease/revoke", { ID: -id }],
    [
      "kv/txn",
      {
        compare: [{ key, target: "VERSION", version: 1 }],
        success: [{ request_put: { key: other, value: key } }],
      },
    ],
    ["kv/put", { key, ignore_value: true, ignore_lease: true }],
    ["kv/deleterange", { key: other }],
    ["kv/compaction", { revision: id + 1 }],
    ["auth/role/add", { name }],
    ["auth/role/grant", { name, perm: { key, permType: "READWRITE" } }],
    ["auth/user/add", { name, options: { no_password: true } }],
    ["auth/user/grant", { user: name, role: name }],
  ];
}

export const ENABLE_AUTH: readonly Request[] = [
  ["auth/user/add", ROOT_USER],
  ["auth/user/grant", { user: "root", role: "root" }],
  ["auth/enable", {}],
];

const READS: readonly Request[] = [
  ...[0, 5, 11].map((revision): Request => ["kv/range", { ...ALL_KEYS, revision }]),
  ["lease/leases", {}],
  ...["name-1", "name-2"].flatMap((name): Request[] => [
    ["auth/user/get", { name }],
    ["auth/role/get", { role: name }],
  ]),
];

/** Sends requests to the JSON gateway, and returns the responses without their headers. */
export async function sendAll(
  address: string,
  requests: readonly Request[],
  token?: string,
): Promise<object[]> {
  const responses = [];
  for (const [path, body] of requests) {
    const { header, ...response } = JSON.parse(
      await fetchText(`http://${address}/v3/${path}`, body, token),
    ) as { header: unknown };
    responses.push(response);
  }
  return responses;
}

export async function sendAsRoot(address: string, requests: readonly Request[]): Promise<object[]> {
  const [login] = await sendAll(address, [["auth/authenticate", ROOT_USER]]);
  return sendAll(address, requests, (login as { token: string }).token);
}

export const readStore = (address: string): Promise<object[]> => sendAsRoot(address, READS);

/** Writes `data/` and `backup.db` into a folder, and returns the release's answers to `readStore`. */
export async function recordStore(checkout: Checkout, folder: string): Promise<object[]> {
  const { startNode } = await checkout.load<typeof Server>("apps/raftarium/libraries/server.ts");
  const dataDir = join(folder, "data");
  {
    await using node = await startNode(onlyNodeOptions(dataDir, 1));
    await node.waitForLeader();
    await sendAll(node.address, writesOf(1));
    await waitForSnapshot(dataDir);
  }
  // The second half stays in the log.
  await using node = await startNode(onlyNodeOptions(dataDir));
  await node.waitForLeader();
  await sendAll(node.address, [...writesOf(2), ...ENABLE_AUTH]);
  const client = await loadClient(checkout);
  await client(
    "--endpoints",
    node.address,
    "--user",
    `root:${ROOT_USER.password}`,
    "snapshot",
    "save",
    join(folder, "backup.db"),
  );
  return await readStore(node.address);
}
