/** Tests which timeouts are attributed to slow motion. */
import { clusterOf, killed, type ObservationSpec } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { findSlowMotionTimeout } from "./slow-motion-timeout.ts";

const CLIENT = { address: "127.0.0.1:1", agent: "grpc-go/1.0" };
const TIMEOUT = {
  speed: 0.05,
  frozen: false,
  clientGaveUp: true,
  durationUs: 6_000_000,
  crashedIds: [] as number[],
  afterUs: 0,
};

function isAttributed(change: Partial<typeof TIMEOUT>): boolean {
  const { speed, frozen, crashedIds, afterUs, ...end } = { ...TIMEOUT, ...change };
  const view = clusterOf(3, [
    [0, { kind: "speed-changed", speed, frozen }],
    ...crashedIds.map((nodeId): ObservationSpec => [nodeId, killed]),
    [
      1,
      { kind: "request-started", requestId: "1", description: "k=v", write: true, client: CLIENT },
    ],
    [1, { kind: "request-finished", requestId: "1", outcome: "unknown", detail: "", ...end }],
  ]);
  return findSlowMotionTimeout(view, afterUs) !== undefined;
}

test("a timeout after 300 ms of cluster time is attributed to slow motion", () => {
  expect(isAttributed({})).toBe(true);
});

test.each([
  { speed: 1, durationUs: 300_000 },
  { frozen: true },
  { clientGaveUp: false },
  { durationUs: 100_000_000 },
  { crashedIds: [2, 3] },
  { afterUs: Infinity },
])("a request with %j is not attributed to slow motion", (change) => {
  expect(isAttributed(change)).toBe(false);
});
