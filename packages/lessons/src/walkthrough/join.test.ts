/** Tests which decisions share a step. */
import { createFold } from "@raftarium/observer";
import { expect, test } from "vitest";
import type { Decision } from "../rules/decision.ts";
import { mark } from "../rules/evidence.ts";
import { stepsOf } from "./join.ts";
import { Meanwhile } from "./meanwhile.ts";

/** Returns the titles of the steps in which each of the nodes makes the same decision. */
function listTitles(nodeIds: readonly number[], decision: Omit<Decision, "mark">): string[] {
  const view = createFold().snapshot();
  const common = { ...decision, mark: mark("decided"), fromUs: 0, view };
  const decisions = nodeIds.map((nodeId, atUs) => ({ ...common, nodeId, atUs }));
  return stepsOf(decisions, new Meanwhile(view)).map(({ title }) => title);
}

test("nodes share a step for a shareable decision whose text needs no plural form", () => {
  expect(listTitles([1, 2], { action: "must wait", isShareable: true })).toEqual([
    "Nodes 1 and 2 must wait.",
  ]);
});

test("a plural form in its text does not make a decision shareable", () => {
  expect(listTitles([1, 2], { action: "wait{s|}" })).toEqual(["Node 1 waits.", "Node 2 waits."]);
});

test("a node that repeats a shareable decision gets another step", () => {
  expect(listTitles([1, 2, 1], { action: "wait{s|}", isShareable: true })).toEqual([
    "Nodes 1 and 2 wait.",
    "Node 1 waits.",
  ]);
});
