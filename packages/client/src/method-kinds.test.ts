/** Tests the retries and the outcome of each unary method whose response is lost. */
import type { DescMethodUnary, DescService } from "@bufbuild/protobuf";
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { NodeControlService } from "@raftarium/protocol/control";
import { Election } from "@raftarium/protocol/election";
import { AlarmRequest_AlarmAction, KV, Maintenance } from "@raftarium/protocol/etcd";
import { Health } from "@raftarium/protocol/health";
import { Lock } from "@raftarium/protocol/lock";
import { SessionService } from "@raftarium/protocol/machine";
import { ObserverService } from "@raftarium/protocol/observer";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { expect, test } from "vitest";
import { createRaftClient } from "./client.ts";
import { READING_METHODS } from "./method-kinds.ts";

const SERVICES: readonly DescService[] = [
  KV,
  Election,
  Lock,
  Health,
  SessionService,
  ObserverService,
  NodeControlService,
  PlaygroundService,
].flatMap(({ file }) => file.services);
const METHODS = SERVICES.flatMap(({ methods }) => methods).filter(
  (method): method is DescMethodUnary => method.methodKind === "unary",
);

/** Recognizes a read by its name, independently of the client's list. */
const READ =
  /^(Range|Query|Leader|Check|Hash.*|Lease(TimeToLive|Leases)|Authenticate|Alarm|.*(Status|Get|List).*)$/;
/** Only nodes call these, so the client does not know them. */
const PEER_READS = new Set(["GetReplica", "ListTokenUses"]);

function loseResponse(method: DescMethodUnary, request = {}) {
  const transport = createRouterTransport(({ rpc }) =>
    rpc(method, () => Promise.reject(new ConnectError("lost", Code.Unavailable))),
  );
  const client = createRaftClient({ endpoints: [{ name: "a", transport }], retryMs: 0 });
  return client.call(method, request, { attemptsMax: 2 });
}

const RETRIED = { outcome: "failed", attempts: 2 };
const SENT_ONCE = { outcome: "unknown", attempts: 1 };

test("after a lost response, a read is retried, and any other method is unknown", async () => {
  for (const method of METHODS) {
    const isRead = READ.test(method.name) && !PEER_READS.has(method.name);
    expect(await loseResponse(method), method.name).toMatchObject(isRead ? RETRIED : SENT_ONCE);
  }
});

test("every listed read exists", () => {
  const listed = Object.entries(READING_METHODS).flatMap(([service, names]) =>
    names.map((name) => `${service}/${name}`),
  );
  const names = METHODS.map(({ parent, name }) => `${parent.typeName}/${name}`);
  expect(names).toEqual(expect.arrayContaining(listed));
});

test("a change of an alarm, and a read's namesake in an unknown service, are writes", async () => {
  const action = AlarmRequest_AlarmAction.DEACTIVATE;
  expect(await loseResponse(Maintenance.method.alarm, { action })).toMatchObject(SENT_ONCE);
  const unknown = { ...KV.method.range, parent: { ...KV, typeName: "example.Queue" } };
  expect(await loseResponse(unknown)).toMatchObject(SENT_ONCE);
});
