/** Compares the responses, errors and keys of the Lock and Election services with etcd's. */
import { bytesOf } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import type { DescMessage, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { expect } from "vitest";
import { callNormalized } from "./requests.ts";
import { sharedServers, etcdTest, useServerPair } from "./server-pair.ts";

useServerPair();

interface NormalizedResponse {
  readonly details?: string;
  readonly header?: unknown;
}

etcdTest(
  "etcd and a raft-node return the same responses to lock and election requests",
  async () => {
    const responses: unknown[] = [];
    const expectSameResponse = async <I extends DescMessage, O extends DescMessage>(
      method: DescMethodUnary<I, O>,
      request: MessageInitShape<I>,
    ): Promise<void> => {
      // Alternate between gRPC and HTTP/JSON.
      const protocol = responses.length % 2 === 0 ? "grpc" : "json";
      const [theirs, ours] = await Promise.all(
        [sharedServers.theirs, sharedServers.ours].map(async (client) => {
          const response = (await callNormalized(
            client,
            method,
            request,
            protocol,
          )) as NormalizedResponse;
          // Compare only the message, because etcd uses the code UNKNOWN for every error of these
          // services.
          if (response.details !== undefined) return response.details;
          // Ignore the response headers of calls that issue several KV requests internally, because
          // etcd and Raftarium fill in the header at different points of the call.
          return method.parent === KV ? response : { ...response, header: null };
        }),
      );
      expect({ method: method.name, response: ours }).toEqual({
        method: method.name,
        response: theirs,
      });
      responses.push(ours);
    };
    const all = { key: bytesOf("a"), rangeEnd: bytesOf("z") };
    const name = bytesOf("job");
    const [one, two] = [0x1234n, 2n ** 62n + 1n];
    for (const ID of [one, two])
      await expectSameResponse(Lease.method.leaseGrant, { ID, TTL: 600n });
    await expectSameResponse(Lock.method.lock, { name, lease: one });
    await expectSameResponse(KV.method.range, all);
    await expectSameResponse(Lock.method.unlock, { key: bytesOf("job/1234") });
    await expectSameResponse(Lock.method.unlock, { key: bytesOf("job/1234") });
    await expectSameResponse(Lock.method.lock, { name, lease: 77n });
    const { campaign, leader, proclaim, resign } = Election.method;
    await expectSameResponse(leader, { name });
    await expectSameResponse(campaign, { name, lease: two, value: bytesOf("one") });
    await expectSameResponse(campaign, { name, lease: two, value: bytesOf("two") });
    await expectSameResponse(leader, { name });
    const key = bytesOf(`job/${two.toString(16)}`);
    const [rev] = [4n];
    await expectSameResponse(proclaim, {
      leader: { name, key, rev, lease: two },
      value: bytesOf("three"),
    });
    await expectSameResponse(proclaim, {
      leader: { name, key, rev: rev + 1n, lease: two },
      value: bytesOf("no"),
    });
    await expectSameResponse(proclaim, { value: bytesOf("no") });
    await expectSameResponse(KV.method.range, all);
    await expectSameResponse(resign, { leader: { name, key, rev: rev + 1n, lease: two } });
    await expectSameResponse(resign, { leader: { name, key, rev, lease: two } });
    await expectSameResponse(leader, { name });
    // A repeated Lock call keeps its position in the wait queue. Raftarium writes the lock's key
    // again, so its revisions differ from etcd's from here on.
    await expectSameResponse(Lock.method.lock, { name, lease: one });
    await expectSameResponse(Lock.method.lock, { name, lease: one });
    expect(responses).toHaveLength(20);
  },
);
