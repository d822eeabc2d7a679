/** Tests navigation between the steps of a lesson. */
import { EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import { expect, test } from "vitest";
import { holds, not } from "./condition.ts";
import { noLeader } from "./conditions/nodes.ts";
import type { Lesson } from "./lesson.ts";
import {
  previousStep,
  beginLesson,
  nextStep,
  isStepComplete,
  updateProgress,
  currentStepOf,
  restartStep,
} from "./progress.ts";
import { plainText } from "./template.ts";

const RUNNING_VIEW: ClusterView = { ...EMPTY_VIEW, version: 1 };
const FROZEN_VIEW: ClusterView = { ...EMPTY_VIEW, version: 2, frozen: true };
const isRunning = holds(({ view }) => !view.frozen);

const LESSON: Lesson = {
  name: "x",
  title: "x",
  idea: "x",
  minutes: 1,
  nodes: 3,
  seed: 1,
  frozen: true,
  steps: [
    {
      title: "first",
      text: "",
      until: not(isRunning),
      view: { shows: "ring" },
      tasks: [],
      result: [
        { when: isRunning, text: "running" },
        { when: noLeader, text: "frozen, and `no` leader" },
      ],
    },
  ],
  question: {
    title: "why",
    text: "",
    from: 1,
    until: isRunning,
    view: { shows: "ring" },
    tasks: [],
    result: "running again",
  },
};

test("a lesson advances only after the step is complete, and going back undoes nothing", () => {
  const begun = beginLesson(LESSON, RUNNING_VIEW, {});
  const waiting = updateProgress(begun, RUNNING_VIEW);
  expect(updateProgress(waiting, RUNNING_VIEW)).toBe(waiting);
  expect(nextStep(begun)).toBe(begun);
  const done = updateProgress(begun, FROZEN_VIEW);
  expect(isStepComplete(done)).toBe(true);
  expect(plainText(done.results[0]!.pieces)).toBe("frozen, and no leader");
  const question = nextStep(done);
  expect(currentStepOf(question).title).toBe("why");
  expect(currentStepOf(previousStep(question)).title).toBe("first");
  expect(nextStep(previousStep(question))).toEqual(question);
});

test("a lesson's question starts from the cluster state after the step that it names, and can be retried", () => {
  const atQuestion = nextStep(updateProgress(beginLesson(LESSON, RUNNING_VIEW, {}), FROZEN_VIEW));
  expect(restartStep(atQuestion).start).toBe(FROZEN_VIEW);
  const answered = updateProgress(restartStep(atQuestion), RUNNING_VIEW);
  expect(isStepComplete(answered)).toBe(true);
  const again = restartStep(answered);
  expect(isStepComplete(again)).toBe(false);
  expect(again.results).toHaveLength(1);
});
