/** Tests which decisions share a step. */
import { createFold } from "@raftarium/observer";
import { expect, test } from "vitest";
import type { Decision } from "../rules/decision.ts";
import { mark, type StepMessage } from "../rules/evidence.ts";
import { stepsOf } from "./join.ts";
import { Meanwhile } from "./meanwhile.ts";

function listSteps(made: readonly (Omit<Decision, "mark"> & { nodeId: number })[]) {
  const view = createFold().snapshot();
  const common = { mark: mark("decided"), fromUs: 0, view };
  const decisions = made.map((decision, atUs) => ({ ...common, ...decision, atUs }));
  return stepsOf(decisions, new Meanwhile(view));
}

/** Returns the titles of the steps in which each of the nodes makes the same decision. */
function listTitles(nodeIds: readonly number[], decision: Omit<Decision, "mark">): string[] {
  return listSteps(nodeIds.map((nodeId) => ({ ...decision, nodeId }))).map(({ title }) => title);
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

const REFUSAL = { reply: true, success: false };
const ofMessage = (source: number, message = {}, more = {}) =>
  ({ source, target: 0, message, ...more }) as StepMessage;
const refuses = (nodeId: number, source: number) => ({
  nodeId,
  action: "refuse{s|}",
  summary: { action: "refuse{s|}", reason: "" },
  messages: [ofMessage(source)],
});
const misses = (nodeId: number, source: number) => ({
  ...refuses(nodeId, source),
  messages: [ofMessage(source, {}, { isLost: true })],
});
const hears = (message: object) => ({
  nodeId: 1,
  action: "hears",
  messages: [ofMessage(2, message)],
});
const campaigns = (nodeId: number) => ({ nodeId, action: "campaigns", rule: "pre-vote" as const });

test.each([
  ["of one round", [refuses(2, 1), refuses(3, 1)], 1],
  ["of one node to two senders", [refuses(2, 1), refuses(2, 3)], 1],
  ["of two rounds", [refuses(2, 1), refuses(2, 1)], 2],
  ["around a decision on another message", [refuses(2, 1), hears({}), refuses(3, 1)], 2],
  ["around a decision on the first refusal", [refuses(2, 1), hears(REFUSAL), refuses(3, 1)], 3],
  ["around the campaign of another node", [misses(2, 1), campaigns(4), misses(3, 1)], 2],
  ["around the next campaign of their sender", [misses(2, 1), campaigns(1), misses(3, 1)], 3],
])("refusals or losses share a step only if that reorders no effect: %s", (_, made, stepCount) => {
  expect(listSteps(made)).toHaveLength(stepCount);
});
