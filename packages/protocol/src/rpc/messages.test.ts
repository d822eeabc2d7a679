/** Tests the decoding of requests. */
import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { AuthUserGetRequestSchema as Request } from "../gen/etcdserverpb/rpc_pb.ts";
import { decodeMessage, encodeMessage, encodeRequest, withReceivedBytes } from "./messages.ts";

test("a decoded request does not retain unknown fields, but is forwarded with them", () => {
  const unknownField = [15 << 3, 1];
  const bytes = Uint8Array.of(...encodeMessage(Request, { name: "ann" }), ...unknownField);
  const request = decodeMessage(Request, bytes);
  expect(request).toEqual(create(Request, { name: "ann" }));
  expect(encodeRequest(Request, withReceivedBytes(request, bytes))).toEqual(bytes);
});
