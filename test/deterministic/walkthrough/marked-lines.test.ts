/** Proves that the node of a step ran its marked lines, between the step's input and its observation. */
import { expect, test } from "vitest";
import { core, DECISION_CODE } from "../../../packages/lessons/src/rules/code-locations.ts";
import { instrument } from "./instrument.ts";
import { SCENARIOS } from "./scenarios.ts";

const coverageOf = await instrument(DECISION_CODE);

test("every kind of step that has code has a scenario", () => {
  const scripted = Object.values(SCENARIOS).flatMap(({ shows }) => shows);
  expect(scripted.toSorted()).toEqual(Object.keys(DECISION_CODE).toSorted());
});

test.each(Object.entries(SCENARIOS))("the marked lines ran in %s", (name, { shows }) => {
  const { shown, unreached, falsehoods } = coverageOf(name);
  expect([...unreached, ...falsehoods]).toEqual([]);
  expect(shows.filter((code) => !shown.includes(code))).toEqual([]);
});

test("the check finds code that was skipped, that another node ran, or that ran for another input", async () => {
  const confirmation = [core("reads", "confirmRound", "const { reads }")];
  const wrongCoverageOf = await instrument({
    ...DECISION_CODE,
    "serve-serializable-read": confirmation,
    "answer-read-round": confirmation,
    "ask-read-index": DECISION_CODE["serve-read"],
  });
  expect(wrongCoverageOf("a stale read").unreached.join()).toContain("a serializable read skips");
  expect(wrongCoverageOf("a read at a follower").unreached.join()).toMatch(
    /asks node.*by answering/,
  );
});
