/** The smoke test of the built web UI. It uses every part that the simulation worker loads lazily. */
import { deflateRawSync } from "node:zlib";
import { momentOf } from "@raftarium/sim-cluster";
import { expect, onTestFinished } from "vitest";
import type { TestDefiner } from "../../../support/requirements.ts";
import { startPlayground } from "../../processes/playground.ts";
import { buildSite } from "../static-site.ts";
import type { Tab } from "./drivers.ts";
import { click, putAndReplay, showSolution, waitForText } from "./steps.ts";

/** Returns a link to a run with a put, with the trace hash that Node.js computes. */
function linkToPut(): string {
  const request = {
    operation: "put",
    key: "fruit",
    value: "plum",
    requestId: "1",
    nodeId: null,
    serializable: false,
    once: false,
    timeoutMs: 10_000,
  } as const;
  const actions = [{ atUs: 1_000_000, action: { kind: "request", request } }] as const;
  const { traceHash } = momentOf({ seed: 42, nodeCount: 5, actions }, 2_000_000);
  const encoded = deflateRawSync(JSON.stringify(actions)).toString("base64url");
  return `?simulate=42&at=2&actions=${encoded}&trace=${traceHash}`;
}

export function defineSmokeTests(test: TestDefiner, openTab: () => Promise<Tab>): void {
  test("the static site runs a put, a lesson, a challenge and links", async () => {
    const site = await buildSite();
    onTestFinished(() => site.close());
    const tab = await openTab();
    await putAndReplay(tab, site.url);

    await tab.goto(`${site.url}?lesson=a-write`);
    await click(tab, "Do it for me");
    await waitForText(tab, "✓ Done");

    await showSolution(tab, site.url, "double-voter");

    await tab.goto(site.url + linkToPut());
    await waitForText(tab, "fruit = plum");
    await waitForText(tab, /seed 42(?!, loading)/);
    expect(await tab.evaluate("document.body.innerText")).not.toContain("another version");

    await tab.goto(`${site.url}?life=1&nodes=1&seconds=3`);
    await waitForText(tab, "Node 1 leads");
  });

  test("the playground commits a put on a real node and on a simulated cluster", async () => {
    const playground = await startPlayground(["--nodes", "1", "--speed", "1"]);
    onTestFinished(() => playground.close());
    const tab = await openTab();
    await putAndReplay(tab, playground.url);
    await putAndReplay(tab, `${playground.url}?simulate`);
  });
}
