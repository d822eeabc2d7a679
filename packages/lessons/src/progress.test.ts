/** Tests navigation between the steps of a lesson. */
import { EMPTY_VIEW, type ClusterView } from "@raftarium/observer";
import { expect, test } from "vitest";
import { not } from "./condition.ts";
import { healed, noLeader } from "./conditions/nodes.ts";
import type { Lesson } from "./lesson.ts";
import {
  previousStep,
  beginLesson,
  nextStep,
  isStepComplete,
  updateProgress,
  questionFrom,
  stepOf,
  tryQuestion,
} from "./progress.ts";
import { plainText } from "./template.ts";

const HEALTHY_VIEW: ClusterView = { ...EMPTY_VIEW, version: 1 };
const CUT_VIEW: ClusterView = {
  ...EMPTY_VIEW,
  version: 2,
  links: new Map([["1>2", { source: 1, target: 2, cut: true } as never]]),
};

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
      until: not(healed),
      seen: [
        { when: healed, text: "healed" },
        { when: noLeader, text: "a cut, and `no` leader" },
      ],
    },
  ],
  question: { title: "why", text: "", from: 1, until: healed, seen: "healed again" },
};

test("a lesson advances only after the step is complete, and going back undoes nothing", () => {
  const begun = beginLesson(LESSON, HEALTHY_VIEW, {});
  expect(updateProgress(begun, HEALTHY_VIEW)).toBe(begun);
  expect(nextStep(begun)).toBe(begun);
  const seen = updateProgress(begun, CUT_VIEW);
  expect(isStepComplete(seen)).toBe(true);
  expect(plainText(seen.seen[0]!.pieces)).toBe("a cut, and no leader");
  const question = nextStep(seen);
  expect(stepOf(question).title).toBe("why");
  expect(stepOf(previousStep(question)).title).toBe("first");
  expect(nextStep(previousStep(question))).toEqual(question);
});

test("a lesson's question starts from the cluster state after the step that it names, and can be retried", () => {
  const atQuestion = nextStep(updateProgress(beginLesson(LESSON, HEALTHY_VIEW, {}), CUT_VIEW));
  expect(questionFrom(atQuestion)).toBe(CUT_VIEW);
  const answered = updateProgress(tryQuestion(atQuestion, CUT_VIEW), HEALTHY_VIEW);
  expect(isStepComplete(answered)).toBe(true);
  const again = tryQuestion(answered, CUT_VIEW);
  expect(isStepComplete(again)).toBe(false);
  expect(again.seen).toHaveLength(1);
});
