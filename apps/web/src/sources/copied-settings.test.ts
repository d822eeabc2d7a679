/** Tests that a simulated copy gets the settings that the playground's copy lacks. */
import { EMPTY_VIEW } from "@raftarium/observer";
import { expect, test } from "vitest";
import { copySettings } from "./copied-settings.ts";

test("a copy has the delay per hop, the rules of real nodes, the load and the steady writes", () => {
  const load = { requestsPerSecond: 10, answeredPerSecond: 0, failedPerSecond: 0, latencyMs: 0 };
  const run = copySettings({ ...EMPTY_VIEW, extraDelayMs: 20, load, hasSteadyWrites: true });
  expect(run).toMatchObject({ extraDelayMs: 20, endsStaleCalls: true, appliesWholeBatches: true });
  expect(run.actions.map(({ action }) => action)).toEqual([
    { kind: "load", requestsPerSecond: 10 },
    { kind: "steady-writes", running: true },
  ]);
});
