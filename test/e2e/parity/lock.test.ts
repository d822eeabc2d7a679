/** Compares the responses, errors and keys of the Lock and Election services with etcd's. */
import { bytesOf } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import type { DescMessage, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { answerOf } from "./ask.ts";
import { both, installed, useBoth } from "./both.ts";

useBoth();

interface Answer {
  readonly details?: string;
  readonly header?: unknown;
}

test.skipIf(!installed)(
  "etcd and a raft-node return the same responses to lock and election requests",
  async () => {
    const answers: unknown[] = [];
    const same = async <I extends DescMessage, O extends DescMessage>(
      method: DescMethodUnary<I, O>,
      request: MessageInitShape<I>,
    ): Promise<void> => {
      // Alternate between gRPC and HTTP/JSON.
      const way = answers.length % 2 === 0 ? "grpc" : "json";
      const [theirs, ours] = await Promise.all(
        [both.theirs, both.ours].map(async (client) => {
          const response = (await answerOf(client, method, request, way)) as Answer;
          // Compare only the message, because etcd uses the code UNKNOWN for every error of these
          // services.
          if (response.details !== undefined) return response.details;
          // Ignore the headers of calls that issue several KV requests internally, because the
          // servers take them at different points.
          return method.parent === KV ? response : { ...response, header: null };
        }),
      );
      expect({ method: method.name, response: ours }).toEqual({
        method: method.name,
        response: theirs,
      });
      answers.push(ours);
    };
    const all = { key: bytesOf("a"), rangeEnd: bytesOf("z") };
    const name = bytesOf("job");
    const [one, two] = [0x1234n, 2n ** 62n + 1n];
    for (const ID of [one, two]) await same(Lease.method.leaseGrant, { ID, TTL: 600n });
    await same(Lock.method.lock, { name, lease: one });
    await same(KV.method.range, all);
    await same(Lock.method.unlock, { key: bytesOf("job/1234") });
    await same(Lock.method.unlock, { key: bytesOf("job/1234") });
    await same(Lock.method.lock, { name, lease: 77n });
    const { campaign, leader, proclaim, resign } = Election.method;
    await same(leader, { name });
    await same(campaign, { name, lease: two, value: bytesOf("one") });
    await same(campaign, { name, lease: two, value: bytesOf("two") });
    await same(leader, { name });
    const key = bytesOf(`job/${two.toString(16)}`);
    const [rev] = [4n];
    await same(proclaim, { leader: { name, key, rev, lease: two }, value: bytesOf("three") });
    await same(proclaim, {
      leader: { name, key, rev: rev + 1n, lease: two },
      value: bytesOf("no"),
    });
    await same(proclaim, { value: bytesOf("no") });
    await same(KV.method.range, all);
    await same(resign, { leader: { name, key, rev: rev + 1n, lease: two } });
    await same(resign, { leader: { name, key, rev, lease: two } });
    await same(leader, { name });
    // A repeated Lock call keeps its position in the wait queue. Raftarium writes the key again, so
    // the revisions differ from here on.
    await same(Lock.method.lock, { name, lease: one });
    await same(Lock.method.lock, { name, lease: one });
    expect(answers).toHaveLength(20);
  },
);
