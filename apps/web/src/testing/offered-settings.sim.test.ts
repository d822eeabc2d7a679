/** Tests that a cluster serves every kind of request under each setting that the page offers. */
import { EXTRA_DELAY_MS } from "@raftarium/faults";
import { describe, expect, test } from "vitest";
import { listPairs, listSettings, type Setting } from "./offered-settings.ts";
import { findFailures } from "./request-trial.ts";

/** The requests that may fail. An exception for one setting also applies to the pairs that have it. */
const EXCEPTIONS: [request: string, reason: string, settings: string[]][] = [
  [
    "leader",
    "a few lost heartbeats in a row start an election",
    ["Heartbeat 400, Loss 0.5", "Elections as in the paper, Loss 0.5", "Random range 0, Loss 0.5"],
  ],
  [
    "get",
    "a lost ReadIndex request is repeated only every 2 s",
    ["Election timeout 2000, Loss 0.5"],
  ],
  [
    "get",
    "it waits for another read, or for its own first attempts, and then needs up to three round trips",
    ["Elections as in the paper, Delay 500", "Election timeout 50, Delay 500"],
  ],
  [
    "lock",
    "the lease of 2 s is too short for a renewal",
    [
      "Delay 500",
      "Clock of the leader 10",
      "Layout 2 + 2 + 1 at 150, Delay 200",
      "Layout 2 + 2 + 1 at 150, Loss 0.5",
    ],
  ],
  ["lock", "all ReadIndex requests of one read can be lost", ["9 nodes, Loss to the leader 0.9"]],
  [
    "transfer",
    "the target needs more than an election timeout to catch up or to collect its votes",
    [
      "Delay 200",
      "Delay 500",
      "Jitter 500",
      "Delay to the leader 1000",
      "Disk of the follower 500",
      "3 nodes, Clock of the follower 10",
      "Election timeout 50, Jitter 100",
      "Election timeout 50, Jitter 200",
      "Election timeout 100, Jitter 200",
      "Election timeout 50, Delay to the leader 500",
      "Election timeout 100, Delay to the leader 500",
      "Random range 0, Delay to the leader 500",
    ],
  ],
  [
    "transfer",
    "a lost message can end the target's only election",
    ["Loss 0.5", "Loss to the leader 0.9", "3 nodes, Loss 0.2", "9 nodes, Loss 0.1"],
  ],
];

const listSingles = (nodeCount: number) => listSettings(nodeCount).map((setting) => [setting]);

const SWEEPS: [nodeCount: number, extraDelayMs: number, cases: Setting[][]][] = [
  [5, 0, listSingles(5)],
  [5, EXTRA_DELAY_MS, listSingles(5)],
];
if (process.env["TEST_SCALE"] !== undefined) {
  SWEEPS.push([5, EXTRA_DELAY_MS, listPairs(5)]);
  for (const nodeCount of [3, 9]) SWEEPS.push([nodeCount, EXTRA_DELAY_MS, listSingles(nodeCount)]);
}

describe.each(SWEEPS)(
  "%i nodes with %i ms of slow motion's delay",
  (nodeCount, extraDelayMs, cases) => {
    for (const settings of cases) {
      const names = settings.map(({ control, value }) => `${control} ${value}`);
      const applies = (text: string) =>
        text.split(", ").every((part) => part === `${nodeCount} nodes` || names.includes(part));
      const excepted = new Set(
        EXCEPTIONS.filter(([, , texts]) => texts.some(applies)).map(([kind]) => kind),
      );
      test(`serve every request with ${names.join(" and ")}`, () => {
        const failures = findFailures(settings, nodeCount, extraDelayMs);
        expect(failures.filter((kind) => !excepted.has(kind))).toEqual([]);
      });
    }
  },
);
