import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { refusalWords } from "./refusal-words.ts";

test.each([
  // As the playground's answers are read: with their headers.
  [
    "its own refusal says it all",
    new ConnectError("node 3 is paused", Code.FailedPrecondition, {
      "grpc-message": "node%203%20is%20paused",
    }),
    "node 3 is paused",
  ],
  [
    "what a node says in etcd's words",
    new ConnectError("etcdserver: member not found", Code.NotFound, {
      "grpc-message": "etcdserver",
    }),
    "cannot crash node 3: member not found",
  ],
  [
    "no answer in time",
    new ConnectError("the operation timed out", Code.DeadlineExceeded),
    "cannot crash node 3: the operation timed out",
  ],
  [
    "no connection",
    new ConnectError("NetworkError", Code.Unknown, {}, [], new TypeError("NetworkError")),
    "cannot crash node 3: the connection to the playground broke",
  ],
])("%s", (_title, error, words) => {
  expect(refusalWords(error, "crash node 3")).toBe(words);
});
