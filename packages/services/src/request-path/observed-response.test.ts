/** Tests what observers learn about the results of commands and transactions. */
import { bytesOf } from "@raftarium/bytes";
import { KV } from "@raftarium/protocol/etcd";
import { StateMachineService } from "@raftarium/protocol/machine";
import { encodeMessage } from "@raftarium/protocol/rpc";
import { expect, test } from "vitest";
import { describeResponse } from "./observed-response.ts";

const { propose } = StateMachineService.method;

test.each([
  ["7", ""],
  ['{"$error":{"name":"Error","message":"no"}}', "Error: no"],
  ['{"$error":{', ""],
])("the result %s is reported alike by the leader and by a follower", (returned, detail) => {
  const response = { result: bytesOf(returned) };
  for (const each of [response, encodeMessage(propose.output, response)])
    expect(describeResponse(propose, {}, each)).toEqual({ outcome: "ok", detail, returned });
});

test.each([true, false])("a follower reports a relayed transaction's branch: %s", (succeeded) => {
  const response = encodeMessage(KV.method.txn.output, { succeeded, header: { revision: 2n } });
  expect(describeResponse(KV.method.txn, {}, response).txnSucceeded).toBe(succeeded);
});
