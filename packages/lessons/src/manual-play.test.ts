/**
 * Tests each lesson with a simulated user who follows the instructions manually, and checks that
 * the lesson's claims are true.
 */
import { describe, expect, test } from "vitest";
import { crash, put, type LessonAction } from "./actions.ts";
import type { Lesson } from "./lesson.ts";
import { LESSONS } from "./lessons/index.ts";
import { stepsOf } from "./progress.ts";
import { Student } from "./testing/student.ts";

type Strategy = (student: Student, actions: readonly LessonAction[]) => void;

const asInstructed: Strategy = (student, actions) => student.perform(actions);

const STRATEGIES: Record<string, Strategy> = {
  slowly(student, actions) {
    student.wait(3);
    for (const action of actions) {
      student.perform([action]);
      student.wait(3);
    }
  },
  twice(student, actions) {
    for (const action of actions) student.perform([action, action]);
  },
};

/**
 * Strategies in which the user clicks 'Next' before the web UI has detected that the step is
 * complete.
 */
const HASTY_STRATEGIES: Record<string, Strategy> = {
  all: asInstructed,
  "only the first half": (student, actions) =>
    student.perform(actions.slice(0, Math.ceil(actions.length / 2))),
  "in reverse order"(student, actions) {
    // Reverse only between `run` actions, because later actions may use names that a `run` binds.
    const parts: LessonAction[][] = [[]];
    for (const action of actions) {
      if (action.kind === "run") parts.push([action], []);
      else parts.at(-1)!.push(action);
    }
    for (const part of parts) student.perform(part.toReversed());
  },
};

/** Claims that lessons make about a key, each with the value that a get must then return. */
const CLAIMS: readonly (readonly [pattern: RegExp, key: string, value: string | null])[] = [
  [/All five have it/u, "colour", "red"],
  [/fruit is still pear|Fruit is pear|the pear stays|^Pear\.|The plum is lost/u, "fruit", "pear"],
  [/have the pear\./u, "fruit", "pear"],
  [/There is no fruit|^There is none/u, "fruit", null],
  [/its lines replaced the pear|^Plum\./u, "fruit", "plum"],
  [/It was done after all|it was written again/u, "fruit", "fig"],
  [/There is no tea/u, "drink", null],
  [/The tea, still waiting/u, "drink", "tea"],
];

/**
 * Takes a lesson through the zero-based step `last`. Returns the student and the result text of
 * each step.
 */
function takeLesson(
  lesson: Lesson,
  strategy: Strategy,
  last = lesson.steps.length,
): [Student, string[]] {
  const student = new Student(lesson);
  const texts: string[] = [];
  for (const { doIt = [], title } of stepsOf(lesson).slice(0, last + 1)) {
    if (texts.length > 0) student.next();
    const { text } = student;
    strategy(student, doIt);
    expect(student.waitForCompletion(), `expected the step '${title}' to complete`).toBe(true);
    expect(student.text).toBe(text);
    texts.push(student.seen);
  }
  return [student, texts];
}

const SLOW = { timeout: 60_000 };

test.each(LESSONS)(
  "lesson $name: a get confirms every claim about a key's value",
  SLOW,
  (lesson) => {
    for (const [at, texts] of takeLesson(lesson, asInstructed)[1].entries()) {
      for (const [, key, value] of CLAIMS.filter(([pattern]) => pattern.test(texts))) {
        expect(takeLesson(lesson, asInstructed, at)[0].readKey(key), texts).toBe(value);
      }
    }
  },
);

describe.each(Object.entries(STRATEGIES))("actions performed %s", (_, strategy) => {
  test.each(LESSONS)(
    "lesson $name detects that each step was completed manually",
    SLOW,
    (lesson) => void takeLesson(lesson, strategy),
  );
});

describe.each(Object.entries(HASTY_STRATEGIES))(
  "the user performs the step's actions (%s) and then clicks 'Next'",
  (_, strategy) => {
    test.each(LESSONS)(
      "lesson $name: 'Next' completes a step without repeating the user's writes",
      SLOW,
      (lesson) => {
        const student = new Student(lesson);
        for (const { doIt = [] } of stepsOf(lesson)) {
          strategy(student, doIt);
          const { writes } = student;
          if (!student.isDone) student.next();
          expect(student.isDone).toBe(true);
          const more = student.writes.slice(writes.length);
          expect(more.filter((write) => writes.includes(write))).toEqual([]);
          student.next();
        }
      },
    );
  },
);

test(
  "the missing-nothing lesson names the node that really sent the watch event if the user crashes the watched node early",
  SLOW,
  () => {
    const student = new Student(LESSONS.find(({ name }) => name === "missing-nothing")!);
    student.perform([crash("a")]);
    student.wait(3);
    student.perform([put("fruit", "pear")]);
    expect(student.waitForCompletion()).toBe(true);
    const [, watched] = /at node (\d)/u.exec(student.text)!;
    expect(student.seen).toMatch(/^Node \d sent it/u);
    expect(student.seen).not.toContain(`Node ${watched} sent it`);
  },
);
