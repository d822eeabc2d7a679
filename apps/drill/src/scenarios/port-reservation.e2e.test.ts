/** Tests the reservation of a node's port while the node is down. */
import { once } from "node:events";
import { connect } from "node:net";
import { freePorts, requireFreePort } from "@raftarium/supervisor";
import { expect, test } from "vitest";
import { reservePort } from "./port-reservation.ts";

test("a reserved port serves no client and is not free until it is released", async () => {
  const [port = 0] = await freePorts(1);
  const release = await reservePort(`127.0.0.1:${port}`);
  await expect(requireFreePort(port, "a node", "")).rejects.toThrow("expected a free port");
  const [error] = (await once(connect(port, "127.0.0.1").resume(), "error")) as [Error];
  expect(error).toMatchObject({ code: "ECONNRESET" });
  await release();
  await requireFreePort(port, "a node", "");
});
