/** Tests for the formatting of RPC errors. */
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { formatRpcError } from "./rpc-error.ts";

test.each([
  // Errors that come from the playground carry its response headers.
  [
    "an error from the playground is shown unchanged",
    new ConnectError("node 3 is paused", Code.FailedPrecondition, {
      "grpc-message": "node%203%20is%20paused",
    }),
    "node 3 is paused",
  ],
  [
    "an etcd error loses its prefix and is labeled with the operation",
    new ConnectError("etcdserver: member not found", Code.NotFound, {
      "grpc-message": "etcdserver",
    }),
    "cannot crash node 3: member not found",
  ],
  [
    "a client timeout is labeled with the operation",
    new ConnectError("the operation timed out", Code.DeadlineExceeded),
    "cannot crash node 3: the operation timed out",
  ],
  [
    "a network error is reported as a broken connection to the playground",
    new ConnectError("NetworkError", Code.Unknown, {}, [], new TypeError("NetworkError")),
    "cannot crash node 3: the connection to the playground broke",
  ],
])("%s", (_title, error, expected) => {
  expect(formatRpcError(error, "crash node 3")).toBe(expected);
});
