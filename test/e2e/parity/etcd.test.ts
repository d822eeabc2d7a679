/**
 * Sends the same random requests to the etcd on PATH and to a raft-node, and compares responses,
 * revisions and errors. Verified with etcd 3.4.23 and 3.7.4; `isAmbiguousTxnError` describes the
 * differences between versions.
 */
import type { Client } from "@grpc/grpc-js";
import type { KeyCommand, RangeRequest } from "@raftarium/kv";
import * as fc from "fast-check";
import { expect } from "vitest";
import { commandArbitrary, rangeArbitrary } from "../../../packages/kv/src/testing/arbitrary.ts";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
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
