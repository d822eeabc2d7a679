/** Tests the outcome of a command that the state machine rejects. */
import { createRouterTransport } from "@connectrpc/connect";
import { bytesOf } from "@raftarium/bytes";
import { SessionService, StateMachineService } from "@raftarium/protocol/machine";
import { assert, describe, expect, test } from "vitest";
import { createRaftClient } from "./client.ts";
import { openSession } from "./session.ts";

const REJECTION = '{"$error":{"name":"Error","message":"out of stock"}}';

describe.each(["a client", "a session"])("propose of %s", (owner) => {
  /** Proposes a command to a node that returns it as its result. */
  async function propose(text: string, isConfirmed: boolean) {
    const transport = createRouterTransport(({ service }) => {
      service(SessionService, { openSession: () => ({ session: 1n }) });
      service(StateMachineService, {
        propose: ({ command }) => ({ result: command, index: 7n, term: 2n, isConfirmed }),
      });
    });
    const client = createRaftClient({ endpoints: [{ name: "a", transport }] });
    const opened = await openSession(client);
    assert(opened.outcome === "ok");
    return (owner === "a client" ? client : opened.value).propose({ command: text });
  }

  test.each([
    ["failed", true],
    ["unknown", false],
  ])("reports a rejection as %s if is_confirmed is %s", async (outcome, isConfirmed) => {
    expect(await propose(REJECTION, isConfirmed)).toEqual({
      outcome,
      code: "rejected",
      message: "out of stock",
      endpoint: "a",
      attempts: 1,
      result: bytesOf(REJECTION),
      index: 7n,
      term: 2n,
    });
  });

  test.each(["", '{"$error":{', '{"$error":{},"id":1}', '{"$error":1}'])(
    "succeeds with the result %j",
    async (text) => expect(await propose(text, true)).toMatchObject({ outcome: "ok" }),
  );
});
