/** Tests where a recording starts to play. */
import { EMPTY_VIEW } from "@raftarium/observer";
import {
  configured,
  role,
  runningClusterObservations,
  stampObservations,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { findOpeningUs } from "./opening-moment.ts";

const NODE = { configuration: configured([1, 2, 3]).configuration };
const REPORTS = runningClusterObservations([NODE, NODE, NODE, NODE]);
const CAMPAIGN: ObservationSpec = [1, role("pre-candidate", 0)];

const report = (...nodeIds: number[]): readonly ObservationSpec[] =>
  REPORTS.filter(([nodeId]) => nodeIds.includes(nodeId)).map(([nodeId, body]) => [nodeId, body]);

test.each([
  ["once its initial nodes have reported", report(1, 2, 3), report(4)],
  ["before an election that a late node misses", report(1, 2), [CAMPAIGN, ...report(3)]],
  ["after the futile campaign of its first node", [...report(1), CAMPAIGN, ...report(2, 3)], []],
])("a recording opens %s", (_, skipped, played) => {
  const observations = stampObservations([...skipped, ...played], 1000);
  const openingUs = findOpeningUs({ keyframe: EMPTY_VIEW, observations });
  expect(openingUs).toBe(observations[skipped.length - 1]?.timeUs);
});
