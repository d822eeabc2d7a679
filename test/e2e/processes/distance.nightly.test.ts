/** Runs nodes with the default timing over slow links. These tests need an otherwise idle host. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { prefixEnd } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { createAuthority } from "@raftarium/certificates/testing";
import { Maintenance } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import type { Link } from "../../support/link-proxy.ts";
import { startDistantCluster } from "./distant-cluster.ts";

const OK = { outcome: "ok" };
const value = new Uint8Array(1_500_000);

/** Starts a cluster with TLS, and returns a client of one follower. */
async function followerAt(link: Link, peerTransport: string) {
  const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-tls-")));
  const tls = { ...authority.node("node"), trustedCaFile: authority.file };
  const cluster = await startDistantCluster(link, { tls, peerTransport });
  onTestFinished(() => cluster.close());
  const connect = (addresses: readonly string[]) => {
    const { client, close } = connectNodes(addresses, { tls, timeoutMs: 60_000 });
    onTestFinished(close);
    return client;
  };
  const all = connect(cluster.addresses);
  for (const endpoint of cluster.addresses)
    expect(await all.range({ key: "a" }, { endpoint })).toMatchObject(OK);
  const leader = await all.findLeader();
  return connect([cluster.addresses.find((address) => address !== leader)!]);
}

test("a follower relays requests to a leader that is 200 ms away", async () => {
  const client = await followerAt({ roundTripMs: 200, megabitsPerSecond: 100 }, "direct");
  expect(await client.put({ key: "large", value })).toMatchObject(OK);
  expect(
    await client.deleteRange({ key: "l", rangeEnd: prefixEnd("l"), prevKv: true }),
  ).toMatchObject(OK);
  expect(await client.call(Maintenance.method.alarm, {})).toMatchObject(OK);
  const listed = await client.memberList({});
  if (listed.outcome !== "ok") throw new Error(listed.message);
  const { ID, peerURLs } = listed.value.members[0]!;
  expect(await client.memberUpdate({ ID, peerURLs })).toMatchObject(OK);
});

test.each(["direct", "connect"])(
  "writes that saturate 20 Mbit/s cause no election with %s",
  async (peerTransport) => {
    const client = await followerAt({ roundTripMs: 60, megabitsPerSecond: 20 }, peerTransport);
    const results = await Promise.all(
      Array.from({ length: 12 }, () => client.put({ key: "large", value })),
    );
    const terms = results.map((result) =>
      result.outcome === "ok" ? result.value.header?.raftTerm : result.message,
    );
    expect([...new Set(terms)]).toEqual([expect.any(BigInt)]);
  },
);
