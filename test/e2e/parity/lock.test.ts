/** etcd's services for locks and elections, and ours: the same answers, refusals and keys. */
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

test.skipIf(!installed)("locks and elections", async () => {
  const answers: unknown[] = [];
  const same = async <I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
  ): Promise<void> => {
    // By gRPC, and by HTTP and JSON.
    const way = answers.length % 2 === 0 ? "grpc" : "json";
    const [theirs, ours] = await Promise.all(
      [both.theirs, both.ours].map(async (client) => {
        const answer = (await answerOf(client, method, request, way)) as Answer;
        // etcd has the code UNKNOWN for all refusals of these services.
        if (answer.details !== undefined) return answer.details;
        // Where they ask several times, the headers are of different moments.
        return method.parent === KV ? answer : { ...answer, header: null };
      }),
    );
    expect({ method: method.name, answer: ours }).toEqual({ method: method.name, answer: theirs });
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
  await same(proclaim, { leader: { name, key, rev: rev + 1n, lease: two }, value: bytesOf("no") });
  await same(proclaim, { value: bytesOf("no") });
  await same(KV.method.range, all);
  await same(resign, { leader: { name, key, rev: rev + 1n, lease: two } });
  await same(resign, { leader: { name, key, rev, lease: two } });
  await same(leader, { name });
  // Who asks again has the same place. Here it is put anew (kv/line.ts), so revisions differ from now on.
  await same(Lock.method.lock, { name, lease: one });
  await same(Lock.method.lock, { name, lease: one });
  expect(answers).toHaveLength(20);
});
