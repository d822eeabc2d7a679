/** Tests the seeds whose links have a bandwidth. */
import { LINK_BYTES_PER_SECOND_MIN } from "@raftarium/node";
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

const RUN = { seed: 36, nodeCount: 3, seconds: 5 };

test("every 37th seed sends a large entry and a snapshot over slow links, observed or not", () => {
  const { violation, faults, traceHash } = simulate(RUN);
  expect(violation).toBeNull();
  expect(faults).toContainEqual(["large entry crossed slow links", 1]);
  expect(faults).toContainEqual(["snapshot crossed slow links", 1]);
  expect(faults).toContainEqual(["snapshot outlasted an election", 1]);
  expect(simulate({ ...RUN, onObservation() {} }).traceHash).toBe(traceHash);
});

test("a leader keeps its office at the minimum rate, and loses it at three quarters of that", () => {
  const runAt = (share: number) =>
    simulate({ ...RUN, overrides: { linkBytesPerSecond: share * LINK_BYTES_PER_SECOND_MIN } });
  expect(runAt(1).violation).toBeNull();
  expect(runAt(0.75).violation?.explanation).toMatch(
    /^expected node (\d) to send .*node \1 running at node-\1, follower/,
  );
});

test("the transfers begin after a heartbeat that was delayed before the healing has arrived", () => {
  // In this run, the heartbeat blocks the link to the only connected follower for 611 ms.
  expect(simulate({ seed: 185000000008583, nodeCount: 3, seconds: 20 }).violation).toBeNull();
});
