/** Tests for the inspector's summary of a node. */
import type { NodeView } from "@raftarium/observer";
import { expect, test } from "vitest";
import {
  clusterOf,
  cut,
  entries,
  health,
  killed,
  links,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { nodeSentences } from "./node-sentences.ts";

const LEADER: Partial<NodeView> = {
  role: "leader",
  term: 4,
  votesGranted: [1, 3, 2],
  entries: entries(1, 3),
  commitIndex: 2,
};
const FOLLOWER: Partial<NodeView> = { term: 4, leaderId: 1, votedFor: 1, entries: entries(1, 3) };

function summaryOf(nodeId: number, ...more: readonly ObservationSpec[]) {
  const view = clusterOf([LEADER, FOLLOWER, { term: 3 }], more);
  const node = view.nodes[nodeId - 1]!;
  return nodeSentences(view, node).map((spans) => spans.map(({ text }) => text).join(""));
}

test("the summary of a node describes its role, log and peers", () => {
  expect(summaryOf(1)).toEqual([
    "Leads term 4: nodes 2 and 3 voted for it.",
    "Last log index 3, commit index 2.",
    "2 of 2 followers responding.",
  ]);
  expect(summaryOf(2)).toEqual([
    "Follows node 1 in term 4.",
    "Last log index 3, commit index 0.",
    "Voted for node 1.",
  ]);
  expect(summaryOf(3)).toEqual(["Knows no leader in term 3.", "Its log is empty."]);
});

test("the summary of a candidate claims no requests, which a slow disk may still hold back", () => {
  const view = clusterOf([{ role: "candidate", term: 2 }]);
  const [role] = nodeSentences(view, view.nodes[0]!);
  expect(role?.map(({ text }) => text).join("")).toBe("Is a candidate in term 2.");
});

test("the summary of a leader omits unreachable followers, and uses the past tense after a crash", () => {
  expect(summaryOf(1, [0, links(cut(1, 2))]).at(-1)).toBe("1 of 2 followers responding.");
  expect(summaryOf(1, [2, killed], [3, killed]).at(-1)).toBe("0 of 2 followers responding.");
  // The followers are attached nodes, and node 3 does not know a leader yet.
  const attached = { kind: "attached", clockErrorUs: 800 } as const;
  expect(summaryOf(1, [2, attached], [3, attached]).at(-1)).toBe("1 of 2 followers responding.");
  expect(summaryOf(1, [1, killed])[0]).toBe("Was leader in term 4.");
});

test("the summary of a leader says when it is paused or has been superseded", () => {
  expect(summaryOf(1, [1, health("paused")])).toEqual([
    "Leads term 4: nodes 2 and 3 voted for it.",
    "Last log index 3, commit index 2.",
    "Sends nothing while it is paused.",
  ]);
  const view = clusterOf([LEADER, { ...LEADER, term: 5 }, FOLLOWER]);
  const [first] = nodeSentences(view, view.nodes[0]!);
  expect(first?.map(({ text }) => text).join("")).toBe(
    "Still believes that it leads term 4; node 2 leads term 5.",
  );
});
