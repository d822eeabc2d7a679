/** Tests the validation of NodeControlService.Configure. */
import { create } from "@bufbuild/protobuf";
import { DEFAULT_TIMING, type RaftTiming } from "@raftarium/faults";
import { ConfigureRequestSchema } from "@raftarium/protocol/control";
import { ClientFault } from "@raftarium/protocol/observer";
import { expect, test } from "vitest";
import { controlService } from "./control-service.ts";
import type { NodeSettings } from "./controls.ts";

/**
 * Calls the Configure RPC, and returns either the settings that it passes to the node's controls or
 * its error message.
 */
function configure(timing: RaftTiming): Promise<NodeSettings | string> {
  return new Promise((resolve) => {
    const service = controlService({ configure: resolve } as never, {} as never);
    const request = create(ConfigureRequestSchema, { speed: 1, timing });
    service.configure({ request } as never, (error) => {
      if (error !== null) resolve((error as Error).message);
    });
  });
}

test("Configure passes valid Raft timing to the controls and rejects invalid timing", async () => {
  const timing = { ...DEFAULT_TIMING, preVote: false, entriesPerAppendMax: 1 };
  expect(await configure(timing)).toMatchObject({ timing });
  expect(await configure({ ...timing, heartbeatMs: 0 })).toContain("heartbeat_ms above 0");
});

test("a node without a client gate rejects client faults", async () => {
  const service = controlService({} as never, {} as never);
  const clients = [{ clientId: "pid-812", fault: ClientFault.CUT }];
  const request = create(ConfigureRequestSchema, { speed: 1, clients });
  const error = await new Promise((resolve) => service.configure({ request } as never, resolve));
  expect(String(error)).toContain("expected a node that a playground started");
});
