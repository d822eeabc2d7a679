/** Tests what observers learn about the result of a custom state machine's command. */
import { bytesOf } from "@raftarium/bytes";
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
