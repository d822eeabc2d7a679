/** Tests real nodes whose election timeout SetTiming has made longer than their request timeout. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { leaderOf } from "@raftarium/observer";
import { expect, onTestFinished, test } from "vitest";
import { parsePlaygroundOptions } from "../base/options.ts";
import { bundleNode } from "../local/bundle.ts";
import { startPlayground } from "../playground.ts";
import { STUB_WEB_UI } from "../testing/playground.ts";

test("a follower that waits out its election timeout keeps its watch", async () => {
  const options = parsePlaygroundOptions(["--nodes=3", "--port=0", "--speed=1"]);
  const playground = await startPlayground({ ...options, report: () => {} }, () => ({
    freshDir: mkdtempSync(join(tmpdir(), "raftarium-slow-election-")),
    nodeProgram: () => bundleNode(join(import.meta.dirname, "../../../.."), null),
    page: async () => STUB_WEB_UI,
  }));
  onTestFinished(() => playground.close());
  await playground.ready;
  const { cluster, stream } = playground;
  await cluster.setTiming({
    heartbeatMs: 150,
    electionTimeoutMinMs: 12_000,
    electionTimeoutMaxMs: 15_000,
  });
  await stream.when((view) => leaderOf(view) !== undefined);
  const { nodeId, term } = leaderOf(stream.view())!;
  const { address } = cluster.process((nodeId % 3) + 1);
  const post = (path: string, body: object): Promise<Response> =>
    fetch(`http://${address}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  const key = btoa("k");
  const { body } = await post("watch", { create_request: { key } });
  const responses = body!.pipeThrough(new TextDecoderStream()).getReader();
  expect((await responses.read()).value).toContain('"created"');

  await cluster.crash(nodeId);
  await stream.when((view) => (leaderOf(view)?.term ?? 0) > term);
  await post("kv/put", { key });
  expect((await responses.read()).value).toContain('"events"');
  await responses.cancel();
});
