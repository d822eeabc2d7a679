/** Tests what is said about nodes that have lost their data directories. */
import { EMPTY_NODE, diagnoseNode } from "@raftarium/observer";
import { clusterOf, entry, intentTo } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { formatDiagnosis } from "./format-diagnosis.ts";
import { formatNodeStatus, nodeLabel } from "./format.ts";
import { nodeOutcomesOf } from "./marks/outcomes.ts";

const EMPTY = { role: "learner", term: 0, configuration: EMPTY_NODE.configuration } as const;
const LOST = { ...EMPTY, exclusion: "forgotten" } as const;
const INTACT = {
  configuration: { ...EMPTY_NODE.configuration, voters: [1, 2, 3] },
  term: 1,
  entries: [{ ...entry(1, 1), intent: intentTo("fruit", "pear") }],
  lastIndex: 1,
  commitIndex: 1,
};

test("voters that run without their data are unavailable, and have missed no write", () => {
  const view = clusterOf([INTACT, LOST, LOST]);
  expect(formatDiagnosis(diagnoseNode(view, 1)!, null)).toBe(
    "1 of 3 voters is available; a quorum is 2",
  );
  expect(nodeOutcomesOf(view).slice(1)).toMatchObject([{ mark: null }, { mark: null }]);
});

test("an empty node is called a learner only if a configuration lists it", () => {
  const configuration = { ...EMPTY_NODE.configuration, voters: [1], learners: [2] };
  const view = clusterOf([{ ...INTACT, configuration }, EMPTY, EMPTY]);
  const empty = view.nodes.slice(1);
  expect(empty.map((node) => formatNodeStatus(node, view))).toEqual(["learner", "no data"]);
  expect(nodeLabel(empty[1]!, view)).toBe("Node 3, no data, term 0, running");
});
