/** Tests the playground when it is attached to a real etcd. */
import { join } from "node:path";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished } from "vitest";
import { base64Of, playgroundOf } from "../processes/playground.ts";
import { eventually, startChildProcess } from "../processes/spawn.ts";
import { etcdTest, startServerPair } from "./server-pair.ts";

const ATTACH_MAIN_PATH = join(import.meta.dirname, "../../../apps/playground/src/attach-main.ts");

etcdTest(
  "a playground attached to a real etcd emits only observations that etcd's API supports",
  async () => {
    const both = await startServerPair();
    onTestFinished(() => both.close());
    const address = both.theirs.getChannel().getTarget().replace(/^dns:/, "");
    const playground = await playgroundOf(
      startChildProcess(process.execPath, [ATTACH_MAIN_PATH, address, "--port", "0"]),
    );
    onTestFinished(() => playground.close());

    await playground.put("fruit", "pear");
    const { raftIndex, raftTerm } = await callUnary(both.theirs, Maintenance.method.status, {});
    const node = await eventually("the playground to show the put", async () => {
      const [first] = await playground.nodes();
      return first?.commitIndex === String(raftIndex) ? first : undefined;
    });
    expect(node).toMatchObject({ address, role: "ROLE_LEADER", term: String(raftTerm) });

    // Send a request id header, as the web UI does.
    const response = await fetch(`${playground.url}/etcdserverpb.KV/Put`, {
      method: "POST",
      headers: { "content-type": "application/json", "raftarium-request-id": "page-test-1" },
      body: JSON.stringify({ key: base64Of("fruit"), value: base64Of("plum") }),
    });
    expect(response.status).toBe(200);
    const observed = await eventually("the watch to receive both puts", async () => {
      const bodies = (await playground.recorded()).map(({ body }) => body);
      const notifications = bodies.filter((body) => body.kind === "watcher-notified");
      const hasBothPuts = notifications.reduce((sum, { count }) => sum + count, 0) === 2;
      return hasBothPuts && notifications.at(-1)?.description === "fruit=plum" ? bodies : undefined;
    });
    expect(observed).toContainEqual(
      expect.objectContaining({ kind: "request-started", description: "fruit=plum" }),
    );
    const finished = observed.find((body) => body.kind === "request-finished");
    expect(finished).toMatchObject({ requestId: "page-test-1", outcome: "ok" });
    expect(finished?.durationUs).toBeGreaterThan(0);
    const expectedKinds = [
      "attached",
      "health-changed",
      "node-view",
      "request-finished",
      "request-started",
      "watcher-notified",
      "watchers-changed",
    ];
    const playgroundKinds = ["clock-changed", "disk-changed", "links-changed", "speed-changed"];
    const kinds = new Set(observed.map(({ kind }) => kind));
    expect([...kinds].filter((kind) => !playgroundKinds.includes(kind)).toSorted()).toEqual(
      expectedKinds,
    );
  },
);
