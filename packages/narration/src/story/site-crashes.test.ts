/** Tests which crashes share a line. */
import { createFold } from "@raftarium/observer";
import {
  killed,
  runningClusterObservations,
  stampObservations,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { spansToText } from "../spans.ts";
import { Story } from "./story.ts";

const SITES = { groups: [{ nodeIds: [1, 2, 3] }, { nodeIds: [4, 5] }], roundTripMs: 80 };

test.each([
  [[2, 1, 3], 10, ["Site A crashed: nodes 1, 2 and 3, including the leader"]],
  [[2, 3], 10, ["Nodes 2 and 3 crashed"]],
  [[3, 4, 5], 10, ["Site B crashed: nodes 4 and 5", "Node 3 crashed"]],
  [[4, 5], 2000, ["Node 5 crashed", "Node 4 crashed"]],
])("crashes of %j that are %i ms apart have the lines %j", (nodeIds, gapMs, expected) => {
  const specs: readonly ObservationSpec[] = [
    // A node whose health dates from time 0 counts as never reported.
    ...runningClusterObservations([{ role: "leader" }, {}, {}, {}, {}]).map(
      ([nodeId, body]) => [nodeId, body, 1] as const,
    ),
    [0, { kind: "sites-changed", sites: SITES }],
    ...nodeIds.map((nodeId) => [nodeId, killed] as const),
  ];
  const [story, fold] = [new Story(), createFold()];
  for (const observation of stampObservations(specs, gapMs * 1000)) {
    story.take(observation, () => fold.glance());
    fold.apply(observation);
  }
  const titles = story.linesAt(fold.snapshot()).map(({ title }) => spansToText(title));
  expect(titles.filter((title) => title.includes("crashed"))).toEqual(expected);
});
