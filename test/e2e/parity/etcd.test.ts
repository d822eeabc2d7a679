/**
 * Sends the same random requests to the etcd on PATH and to a raft-node, and compares responses,
 * revisions and errors. Verified with etcd 3.4.23 and 3.7.4; `isAmbiguousTxnError` describes the
 * differences between versions.
 */
import { join } from "node:path";
import type { Client } from "@grpc/grpc-js";
import { bytesOf, textOf, type KeyCommand, type RangeRequest } from "@raftarium/kv";
import * as fc from "fast-check";
import { expect } from "vitest";
import { commandArbitrary, rangeArbitrary } from "../../../packages/kv/src/testing/arbitrary.ts";
import { Auth, KV, Lease, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { eventually, startChildProcess } from "../processes/spawn.ts";
import { callNormalized, sendKvRequest, crashesEtcd, type Protocol } from "./requests.ts";
import { sharedServers, etcdTest, useServerPair } from "./server-pair.ts";

useServerPair();

const requestsArbitrary = fc.array(
  fc.oneof({ weight: 3, arbitrary: commandArbitrary }, { weight: 1, arbitrary: rangeArbitrary }),
  { minLength: 1200, maxLength: 1200, size: "max" },
);

/**
 * The protocols to use for etcd and for the raft-node. Mixing them also verifies that the HTTP/JSON
 * API agrees with gRPC.
 */
const PROTOCOL_PAIRS: readonly (readonly [Protocol, Protocol])[] = [
  ["grpc", "grpc"],
  ["grpc", "json"],
  ["json", "json"],
];

/** The etcd errors that depend on the contents of the store and not just on the request. */
const STATE_DEPENDENT_ERRORS = new Set([
  "etcdserver: key not found",
  "etcdserver: mvcc: required revision has been compacted",
  "etcdserver: mvcc: required revision is a future revision",
  "etcdserver: requested lease not found",
]);

/**
 * Returns true if both servers rejected a txn with an error that depends on the stored data. If a
 * txn has two such errors, servers differ in which one they report:
 * - Raftarium and etcd up to 3.5 check all puts before the ranges. etcd 3.6 and later check
 *   operations in order.
 * - For a put, etcd 3.4 checks the key before the lease. Raftarium and later etcd versions check
 *   the lease first.
 */
function isAmbiguousTxnError(
  request: KeyCommand | RangeRequest,
  responses: readonly unknown[],
): boolean {
  const messages = responses.map(
    (response) => (response as { readonly details?: string }).details ?? "",
  );
  return request.kind === "txn" && messages.every((name) => STATE_DEPENDENT_ERRORS.has(name));
}

/**
 * Strips lease fields when comparing with etcd 3.7 or later, which omits them from keys-only
 * responses.
 */
function asComparable(response: unknown): unknown {
  if (sharedServers.theirMinor < 7) return response;
  const isKept = (name: string, value: unknown): unknown => (name === "lease" ? undefined : value);
  return JSON.parse(JSON.stringify(response, isKept));
}

etcdTest(
  "etcd and a raft-node return the same responses to random KV and lease requests",
  async () => {
    const [requests = []] = await fc.sample(requestsArbitrary, { numRuns: 1, seed: 7 });
    const kinds = new Set<string>();
    const { theirs, ours } = sharedServers;
    for (const [position, request] of requests.entries()) {
      if (crashesEtcd(request, sharedServers.theirMinor)) continue;
      const [etcdProtocol, raftariumProtocol] = PROTOCOL_PAIRS[position % PROTOCOL_PAIRS.length]!;
      const responses = [
        sendKvRequest(theirs, request, etcdProtocol),
        sendKvRequest(ours, request, raftariumProtocol),
      ];
      const [expected, found] = (await Promise.all(responses)).map(asComparable);
      if (!isAmbiguousTxnError(request, [expected, found])) {
        expect({ position, request, response: found }).toEqual({
          position,
          request,
          response: expected,
        });
      }
      kinds.add((expected as { details?: string }).details ?? "ok");
    }
    // The comparison is meaningful only if the random requests triggered most of the error cases.
    expect([...kinds].toSorted()).toEqual([
      "etcdserver: duplicate key given in txn request",
      "etcdserver: key not found",
      "etcdserver: lease already exists",
      "etcdserver: mvcc: required revision has been compacted",
      "etcdserver: mvcc: required revision is a future revision",
      "etcdserver: requested lease not found",
      "ok",
    ]);
  },
);

etcdTest(
  "etcd and a raft-node return the same responses to hash, alarm, defragment and downgrade requests",
  async () => {
    const { alarm, defragment, downgrade, hash, hashKV, status } = Maintenance.method;
    const { theirs, ours, theirMinor } = sharedServers;
    const newest = Number((await callUnary(ours, status, {})).header?.revision);
    /** Blanks the hash, which is comparable only between Raftarium nodes. */
    const withoutHash = (response: unknown) => ({
      ...(response as object),
      hash: 0,
      hashRevision: "",
    });
    const expectSameResponse = async (ask: (client: Client) => Promise<unknown>): Promise<void> => {
      const [expected, found] = await Promise.all([theirs, ours].map(ask));
      expect(found).toEqual(expected);
    };
    for (const revision of [0, 1, newest, newest + 1]) {
      await expectSameResponse(async (client) =>
        withoutHash(await callNormalized(client, hashKV, { revision: BigInt(revision) })),
      );
    }
    await expectSameResponse(async (client) => withoutHash(await callNormalized(client, hash, {})));
    // Older etcd versions omit the revision from the headers of these responses.
    const withoutHeader = (response: unknown) => ({ ...(response as object), header: null });
    await expectSameResponse(async (client) =>
      withoutHeader(await callNormalized(client, alarm, {})),
    );
    await expectSameResponse(async (client) =>
      withoutHeader(await callNormalized(client, defragment, {})),
    );
    // etcd 3.5 rejects the cancellation of a downgrade that is not in progress.
    if (theirMinor < 6) return;
    for (const [action, version] of [
      [2, ""],
      [0, "three"],
      [0, "2.0"],
      [1, "2.0"],
    ] as const) {
      await expectSameResponse(async (client) => {
        const response = (await callNormalized(client, downgrade, { action, version })) as object;
        return "version" in response ? { ...response, version: "" } : response;
      });
    }
  },
);

etcdTest(
  "the import command copies keys and leases from etcd to a raft-node and back",
  async () => {
    const { theirs, ours } = sharedServers;
    const program = join(import.meta.dirname, "../../../apps/cli/src/main.ts");
    const addressOf = (client: Client) => client.getChannel().getTarget().replace(/^dns:/, "");
    const startImport = (from: Client, to: Client, ...more: string[]) => {
      const args = ["--endpoints", addressOf(to), "import", "--from", addressOf(from)];
      return startChildProcess(process.execPath, [program, ...args, "--replace", ...more]);
    };
    const put = (client: Client, key: string, lease = 0n) =>
      callUnary(client, KV.method.put, { key: bytesOf(key), value: bytesOf(key), lease });
    const stored = async (client: Client) => {
      const all = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
      const { kvs } = await callUnary(client, KV.method.range, all);
      return kvs.map(({ key, value, lease }) => [textOf(key), textOf(value), lease]);
    };
    const ID = 2n ** 62n + 1n;
    await callUnary(theirs, Lease.method.leaseGrant, { ID, TTL: 600n });
    await put(theirs, "leased", ID);
    await put(theirs, "short");
    await put(ours, "not theirs");

    const importProcess = startImport(theirs, ours);
    await eventually("the import to copy all keys", () =>
      importProcess.output().includes("All keys are copied"),
    );
    await put(theirs, "late");
    await callUnary(theirs, KV.method.deleteRange, { key: bytesOf("short") });
    importProcess.child.kill("SIGINT");
    expect(await importProcess.ended, importProcess.output()).toBe(0);
    expect(importProcess.output()).toContain("The source has not changed since");
    expect(importProcess.output()).toMatch(/order of creation.*Fencing tokens.*Watches.*sessions/s);
    const imported = await stored(ours);
    expect(imported).toEqual(await stored(theirs));
    expect(imported).toContainEqual(["leased", "leased", ID]);
    expect(imported.map(([key]) => key)).toContain("late");

    await put(ours, "new");
    const reverseImport = startImport(ours, theirs, "--once");
    expect(await reverseImport.ended, reverseImport.output()).toBe(0);
    expect(await stored(theirs)).toEqual(await stored(ours));

    const selfImport = startImport(theirs, theirs, "--once");
    expect(await selfImport.ended, selfImport.output()).toBe(1);
    expect(selfImport.output()).toContain("are the same cluster");

    // This step comes last in the file, because it leaves authentication enabled.
    for (const name of ["root", "reader"]) {
      const perm = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
      await callUnary(theirs, Auth.method.userAdd, { name, password: "secret" });
      await callUnary(theirs, Auth.method.roleAdd, { name });
      await callUnary(theirs, Auth.method.roleGrantPermission, { name, perm });
      await callUnary(theirs, Auth.method.userGrantRole, { user: name, role: name });
    }
    await callUnary(theirs, Auth.method.authEnable, {});
    const readOnlyImport = startImport(theirs, ours, "--once", "--from-user", "reader:secret");
    expect(await readOnlyImport.ended, readOnlyImport.output()).toBe(64);
    expect(readOnlyImport.output()).toContain("expected authentication");
  },
);
