/**
 * Fuzzes every RPC with arbitrary requests. An unexpected exception in a handler would crash a real
 * node.
 */
import { ScalarType, type DescField, type DescMessage, type DescMethod } from "@bufbuild/protobuf";
import { Metadata } from "@grpc/grpc-js";
import { bytesOf } from "@raftarium/kv";
import { Cluster } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream, callServerStream } from "@raftarium/grpc/testing/streams";
import { FORWARDED_HEADER, SEQUENCE_HEADER, SESSION_HEADER } from "@raftarium/protocol/headers";
import { SessionService } from "@raftarium/protocol/machine";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const REQUESTS = 20;
/** The deadline of each call. Some calls, such as locks and watches, would otherwise never end. */
const TIMEOUT_MS = 300;

const numbers = fc.constantFrom(0n, 1n, 2n, 7n, 2n ** 53n, 2n ** 63n - 1n);
/**
 * The values for each scalar type. They are few, so that requests refer to the same keys and ids.
 */
const SCALARS: Partial<Record<ScalarType, fc.Arbitrary<unknown>>> = {
  [ScalarType.UINT64]: numbers,
  [ScalarType.INT64]: fc.oneof(numbers, fc.constantFrom(-1n, -(2n ** 63n))),
  [ScalarType.UINT32]: fc.constantFrom(0, 1, 2 ** 32 - 1),
  [ScalarType.INT32]: fc.constantFrom(0, -1, 2 ** 31 - 1),
  [ScalarType.BYTES]: fc.constantFrom("", "a", "b", "ab", "\0", "jobs").map(bytesOf),
  [ScalarType.BOOL]: fc.boolean(),
  [ScalarType.STRING]: fc.constantFrom(
    "",
    "a",
    "ann",
    "http://127.0.0.1:1",
    "$scrypt$N=3,r=8,p=1$YQ$YQ",
  ),
};

function messageOf(desc: DescMessage, depth = 4): fc.Arbitrary<object> {
  const one = ({ scalar, enum: enumType, message }: DescField): fc.Arbitrary<unknown> => {
    if (message !== undefined) return messageOf(message, depth - 1);
    // The value 99 stands for an enum value from a later version.
    if (enumType != null)
      return fc.constantFrom(...enumType.values.map((enumValue) => enumValue.number), 99);
    return SCALARS[scalar]!;
  };
  const fields = desc.members.flatMap((member) => {
    if (member.kind === "oneof") {
      const cases = member.fields
        .filter(({ message }) => depth > 0 || message === undefined)
        .map((each) => fc.record({ case: fc.constant(each.localName), value: one(each) }));
      return cases.length === 0 ? [] : [[member.localName, fc.oneof(...cases)] as const];
    }
    if (member.fieldKind === "map" || (depth === 0 && member.message !== undefined)) return [];
    const value = one(member);
    const isList = member.fieldKind === "list";
    return [[member.localName, isList ? fc.array(value, { maxLength: 3 }) : value] as const];
  });
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] });
}

const headers = fc.record(
  {
    [SESSION_HEADER]: fc.constantFrom("1", "x"),
    [SEQUENCE_HEADER]: fc.constantFrom("1", "2"),
    [FORWARDED_HEADER]: fc.constantFrom("2", "x"),
    token: fc.constantFrom("x", "a.b", "a.b.c"),
  },
  { requiredKeys: [] },
);

async function send(
  { client }: ServedNode,
  method: DescMethod,
  request: object,
  given: object,
): Promise<void> {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(given)) metadata.set(name, String(value));
  const settings = { metadata, deadline: Date.now() + TIMEOUT_MS };
  if (method.methodKind === "unary") {
    await callUnary(client, method as never, request as never, settings);
    return;
  }
  const isBidi = method.methodKind === "bidi_streaming";
  const call = isBidi
    ? callBidiStream(client, method as never, settings)
    : callServerStream(client, method as never, request as never, settings);
  await new Promise((resolve, reject) => {
    call
      .on("data", () => undefined)
      .on("end", resolve)
      .on("error", reject);
    if (isBidi) (call as ReturnType<typeof callBidiStream>).write(request as never);
  });
}

test("the node survives arbitrary requests to every method", async () => {
  await using node = await serveScriptedNode(1);
  await callUnary(node.client, SessionService.method.openSession, {});
  const methods = node.services.descriptors.flatMap((service) => service.methods);
  expect(methods.length).toBeGreaterThan(40);
  for (const [seed, method] of methods.entries()) {
    const samples = await fc.sample(fc.tuple(messageOf(method.input), headers), {
      seed,
      numRuns: REQUESTS,
    });
    await Promise.all(samples.map((one) => send(node, method, ...one).catch(() => undefined)));
    node.leaderId = 1;
  }
  const { members } = await callUnary(node.client, Cluster.method.memberList, {});
  expect(members).toHaveLength(3);
});
