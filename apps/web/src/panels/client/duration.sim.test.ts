/** Tests the duration that a result shows, with and without sites. */
import { sitesAction } from "@raftarium/faults";
import { leaderOf } from "@raftarium/observer";
import { SessionDriver } from "@raftarium/sim-cluster/testing";
import { expect, test } from "vitest";
import { NO_RESPONSE, REQUEST_DEFAULTS } from "../../commands/types.ts";
import {
  formatClusterDuration,
  formatObservedDuration,
  formatResponseDetails,
} from "./client-model.ts";

/** Sends a put to the leader of three nodes, whose sites are 80 ms apart. */
function startPut(speed: number, layout = [1, 1, 1]): SessionDriver {
  const driver = new SessionDriver();
  driver.begin({ seed: 1, nodeCount: 3, actions: [] }, "leader", { speed, frozen: false });
  driver.send({ kind: "act", id: 0, action: sitesAction([1, 2, 3], layout, 80) });
  const { nodeId } = leaderOf(driver.wait(1 / speed).view)!;
  const put = { operation: "put", key: "k", value: "v", timeoutMs: 60_000 } as const;
  driver.send({
    kind: "ask",
    id: 1,
    request: { ...REQUEST_DEFAULTS, ...put, nodeId, requestId: "page-1" },
  });
  return driver;
}

function detailsOf({ view }: SessionDriver): string {
  expect(view.requests.get("page-1")?.outcome).toBe("ok");
  return formatResponseDetails(
    { ...NO_RESPONSE, outcome: "ok", message: "", tookMs: 7000 },
    view,
    "page-1",
  );
}

test("a result shows cluster time and the slowed time, also after a later change of speed", () => {
  const driver = startPut(0.05).wait(3);
  driver.send({ kind: "speed", speed: { speed: 1, frozen: false } });
  expect(detailsOf(driver.wait(0.1))).toMatch(/^took 8\d ms \(1\.[67] s at 0\.05×\)$/);
});

test("a result shows one duration in real time", () => {
  expect(detailsOf(startPut(1).wait(1))).toMatch(/^took 8\d ms$/);
});

test.each([
  { speed: 0.1, frozen: false },
  { speed: 0.05, frozen: true },
])("a result claims no cluster time if %o intervened", (change) => {
  const driver = startPut(0.05).wait(0.8);
  driver.send({ kind: "speed", speed: change });
  driver.wait(0.1).send({ kind: "speed", speed: { speed: 0.05, frozen: false } });
  expect(detailsOf(driver.wait(3))).toBe("took 7.0 s on your clock");
});

test("a result is also in cluster time without sites", () => {
  expect(detailsOf(startPut(0.05, []).wait(3))).toMatch(/^took 2\d ms \(5\d\d ms at 0\.05×\)$/);
});

test("a request that this tab did not send has the duration that its node measured", () => {
  const driver = startPut(0.05).wait(0.5);
  expect(formatObservedDuration(driver.view, "page-1")).toBeNull();
  expect(formatClusterDuration(driver.view, "page-1", null)).toBeNull();
  expect(formatObservedDuration(driver.wait(3).view, "page-1")).toMatch(
    /^8\d ms \(1\.[67] s at 0\.05×\)$/,
  );
  expect(formatClusterDuration(driver.view, "page-1", null)).toMatch(/^8\d ms$/);
});
