/**
 * A client that sends many concurrent reads of one key and never reads the response bodies.
 *
 * Usage: `node slow-client.ts ADDRESS KEY COUNT`
 *
 * After each response header it prints how many responses have begun and how many requests were
 * rejected.
 */
import { connect } from "node:http2";
import { create, toBinary } from "@bufbuild/protobuf";
import { RangeRequestSchema } from "@raftarium/protocol/etcd";

const [address = "", key = "", count = "0"] = process.argv.slice(2);
const request = toBinary(
  RangeRequestSchema,
  create(RangeRequestSchema, { key: new TextEncoder().encode(key) }),
);
const prefix = Buffer.alloc(5);
prefix.writeUInt32BE(request.length, 1);

const session = connect(`http://${address}`);
let begun = 0;
let refused = 0;
for (let sent = 0; sent < Number(count); sent += 1) {
  const stream = session.request({
    ":method": "POST",
    ":path": "/etcdserverpb.KV/Range",
    "content-type": "application/grpc",
    te: "trailers",
  });
  stream.on("response", (headers) => {
    if (headers["grpc-status"] === undefined) begun += 1;
    else refused += 1;
    process.stdout.write(`${begun} begun, ${refused} refused\n`);
  });
  stream.end(Buffer.concat([prefix, request]));
}
