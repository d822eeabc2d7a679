/** Tests the incremental JSON writer against protobuf-es, and the HTTP paths of etcd's methods. */
import { create, toBinary, toJson } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { messageArbitraryOf } from "@raftarium/protocol/testing/wire";
import { httpPathsOf } from "./json-calls.ts";
import { writeJson } from "./json-writer.ts";

const methods = [KV, Watch, Lease, Cluster, Maintenance, Auth].flatMap((service) => [
  ...service.methods,
]);

test("every etcd method has an HTTP path except RangeStream, which has none in etcd either", () => {
  const without = methods.filter((method) => httpPathsOf(method).length === 0);
  expect(without.map(({ name }) => name)).toEqual(["RangeStream"]);
});

// Skip TxnResponse, because the random message generator cannot build recursive types.
// test/e2e/parity covers it.
const outputs = new Map(methods.map(({ output }) => [output.typeName.replace(/.*\./, ""), output]));
outputs.delete("TxnResponse");

test.each([...outputs])(
  "writeJson produces the same JSON as protobuf-es for %s",
  async (_name, output) => {
    await fc.assert(
      fc.property(messageArbitraryOf(output), (fields) => {
        const message = create(output, fields as never);
        const text = [...writeJson(output, toBinary(output, message))].join("");
        expect(JSON.parse(text)).toEqual(toJson(output, message, { useProtoFieldName: true }));
      }),
      { numRuns: 20 },
    );
  },
);

test("writeJson yields a large response in several chunks", () => {
  const { output } = KV.method.range;
  const kvs = Array.from({ length: 1000 }, () => ({ value: new Uint8Array(1000) }));
  const chunks = [...writeJson(output, toBinary(output, create(output, { kvs })))];
  expect(chunks.length).toBeGreaterThan(10);
  expect(JSON.parse(chunks.join(""))).toMatchObject({ kvs: { length: 1000 } });
});
