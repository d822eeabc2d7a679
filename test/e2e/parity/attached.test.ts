/** Tests the playground when it is attached to a real etcd. */
import { join } from "node:path";
import { Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished, test } from "vitest";
import { base64Of, playgroundOf } from "../processes/playground.ts";
import { eventually, run } from "../processes/spawn.ts";
import { installed, startBoth } from "./both.ts";

const attach = join(import.meta.dirname, "../../../apps/playground/src/attach-main.ts");

test.skipIf(!installed)(
  "a playground attached to a real etcd emits only observations that etcd's API supports",
  async () => {
    const both = await startBoth();
    onTestFinished(() => both.close());
    const address = both.theirs.getChannel().getTarget().replace(/^dns:/, "");
    const page = await playgroundOf(run(process.execPath, [attach, address, "--port", "0"]));
    onTestFinished(() => page.close());

    await page.put("fruit", "pear");
    const { raftIndex, raftTerm } = await callUnary(both.theirs, Maintenance.method.status, {});
    const node = await eventually("the playground to show the put", async () => {
      const [first] = await page.nodes();
      return first?.commitIndex === String(raftIndex) ? first : undefined;
    });
    expect(node).toMatchObject({ address, role: "ROLE_LEADER", term: String(raftTerm) });

    // Send a request id header, as the web UI does.
    const answer = await fetch(`${page.url}/etcdserverpb.KV/Put`, {
      method: "POST",
      headers: { "content-type": "application/json", "raftarium-request-id": "page-test-1" },
      body: JSON.stringify({ key: base64Of("fruit"), value: base64Of("plum") }),
    });
    expect(answer.status).toBe(200);
    const seen = await eventually("the watch to receive both puts", async () => {
      const bodies = (await page.recorded()).map(({ body }) => body);
      const heard = bodies.filter((body) => body.kind === "watcher-notified");
      const isAll = heard.reduce((sum, { count }) => sum + count, 0) === 2;
      return isAll && heard.at(-1)?.description === "fruit=plum" ? bodies : undefined;
    });
    expect(seen).toContainEqual(
      expect.objectContaining({ kind: "request-started", description: "fruit=plum" }),
    );
    const took = seen.find((body) => body.kind === "request-finished");
    expect(took).toMatchObject({ requestId: "page-test-1", outcome: "ok" });
    expect(took?.durationUs).toBeGreaterThan(0);
    const told = [
      "attached",
      "health-changed",
      "node-view",
      "request-finished",
      "request-started",
      "watcher-notified",
      "watchers-changed",
    ];
    const ours = ["clock-changed", "disk-changed", "links-changed", "speed-changed"];
    const kinds = new Set(seen.map(({ kind }) => kind));
    expect([...kinds].filter((kind) => !ours.includes(kind)).toSorted()).toEqual(told);
  },
);
