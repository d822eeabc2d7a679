/** Checks that no feature of the store waits for a handshake with every member. */
import { expect, test } from "vitest";
import { startCluster } from "../../../apps/raftarium/libraries/server.ts";
import { sendAll } from "../../../tools/release/store-data.ts";

test("the first lease, user and alarm need only a quorum", async () => {
  await using cluster = await startCluster({ nodes: 3 });
  await cluster.crash(3);
  // A restarted node has had no handshake with node 3.
  await cluster.restart(1);
  await cluster.restart(2);
  const leader = await cluster.leader();
  const responses = await sendAll(leader.address, [
    ["lease/grant", { ID: -7, TTL: 60 }],
    ["auth/user/add", { name: "ann", password: "secret" }],
    ["maintenance/alarm", { action: "ACTIVATE", alarm: "NOSPACE", memberID: 1 }],
  ]);
  expect(responses).toMatchObject([{ ID: "-7" }, {}, { alarms: [{ alarm: "NOSPACE" }] }]);
});
