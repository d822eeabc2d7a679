/** Tests today's key-value store with the client library of an earlier release. */
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Client from "@raftarium/client";
import type * as Connections from "@raftarium/client/connect";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../../../apps/raftarium/libraries/server.ts";
import { unpackFolder } from "../../../tools/release/archive.ts";
import { WORKING_TREE } from "../../../tools/release/checkout.ts";
import type { ReleaseRecord } from "../../../tools/release/records.ts";
import {
  ENABLE_AUTH,
  onlyNodeOptions,
  ROOT_USER,
  sendAll,
  sendAsRoot,
} from "../../../tools/release/store-data.ts";

const key = new Uint8Array([107]);

function valueOf<Value>(result: Client.Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new Error(result.message);
  return result.value;
}

/** Starts a new node with authentication, and connects the release's client to it. */
async function connectReleasedClient(record: ReleaseRecord) {
  const folder = unpackFolder(record.path("programs.archive.gz"));
  symlinkSync(WORKING_TREE.path("packages/client/node_modules"), join(folder, "node_modules"));
  // The tests also use members that the public types omit.
  const library = (await import(pathToFileURL(join(folder, "client.mjs")).href)) as typeof Client &
    typeof Connections;
  const node = await startNode(onlyNodeOptions(join(folder, "data")));
  onTestFinished(() => node.stop());
  await node.waitForLeader();
  await sendAll(node.address, ENABLE_AUTH);
  const { client, close } = library.connectNodes([node.address], {
    user: ROOT_USER,
    timeoutMs: 60_000,
  });
  onTestFinished(close);
  return { library, client, address: node.address };
}

export function testReleasedClient(record: ReleaseRecord): void {
  test("its client uses sessions, leases, locks and elections, and recognizes errors", async () => {
    const { library, client, address } = await connectReleasedClient(record);
    const session = valueOf(await library.openSession(client));
    valueOf(await session.put({ key, value: key }));
    await session.close();
    const lease = valueOf(await library.holdLease(client, { ttlSeconds: 600 }));
    valueOf(await client.put({ key, ignoreValue: true, lease: lease.id }));
    expect(valueOf(await client.range({ key })).kvs).toMatchObject([
      { version: 2n, lease: lease.id },
    ]);
    await lease.revoke();
    expect(valueOf(await client.range({ key })).kvs).toEqual([]);

    const lock = valueOf(await library.lock(client, key, { ttlSeconds: 600 }));
    await lock.release();
    const leadership = valueOf(await library.campaign(client, key, key, { ttlSeconds: 600 }));
    await leadership.release();
    expect(leadership.fence).toBeGreaterThan(lock.fence);
    expect(await client.findLeader({ timeoutMs: 60_000 })).toBe(address);

    valueOf(await client.compact({ revision: 3n }));
    await expect(library.watch(client, { key, fromRevision: 1n }).next()).rejects.toThrow(
      library.CompactedError,
    );
    expect(await client.put({ key, lease: 404n })).toMatchObject({ outcome: "failed" });
  });

  test("its client logs in again if the token of a call or of a new watch is stale", async () => {
    const { library, client, address } = await connectReleasedClient(record);
    const [login] = await sendAll(address, [["auth/authenticate", ROOT_USER]]);
    const { token } = login as { token: string };
    valueOf(await client.range({ key }));
    await sendAsRoot(address, [["auth/user/changepw", ROOT_USER]]);
    valueOf(await client.put({ key }));

    // The first stream opens with a token that became stale after its login.
    const anonymous = library.connectNodes([address]);
    onTestFinished(anonymous.close);
    let streamCount = 0;
    const streams: Client.RaftClient["streams"] = (attempt) => (method, signal, requests) =>
      ++streamCount === 1
        ? anonymous.client.streams(attempt)(method, signal, requests, { token })
        : client.streams(attempt)(method, signal, requests);
    const changes = library.watch({ ...client, streams }, { key, fromRevision: 1n });
    expect((await changes.next()).value).toMatchObject({ revision: 2n });
    await changes.return();
    expect(streamCount).toBe(2);
  });
}
