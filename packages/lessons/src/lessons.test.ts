/** Tests that every lesson runs to completion in the simulator with several seeds. */
import { describe, expect, test } from "vitest";
import { leader } from "./conditions/nodes.ts";
import { finished } from "./conditions/requests.ts";
import { crash, put } from "./actions.ts";
import type { Lesson } from "./lesson.ts";
import { LESSONS } from "./lessons/index.ts";
import { playLesson } from "./testing/index.ts";

/**
 * The number of seeds that are divided among the lessons. `pnpm lesson --seeds 100` runs every
 * lesson with every seed.
 */
const SEEDS = 50;
/** A lesson takes a second or two on an idle host. The long timeout allows for busy hosts. */
const BUSY = { timeout: 60_000 };

describe("lessons", () => {
  test.each(LESSONS)(
    "lesson $name completes with its own seed and with other seeds",
    BUSY,
    (lesson) => {
      playLesson(lesson, lesson.seed);
      for (let seed = 1 + LESSONS.indexOf(lesson); seed <= SEEDS; seed += LESSONS.length) {
        playLesson(lesson, seed);
      }
    },
  );

  test("every lesson has a unique, URL-safe name", () => {
    const names = LESSONS.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    for (const name of names) expect(name).toMatch(/^[a-z0-9-]+$/);
  });
});

const VALID_LESSON: Lesson = {
  name: "honest",
  title: "",
  idea: "",
  minutes: 1,
  nodes: 3,
  seed: 1,
  steps: [
    {
      title: "one",
      text: "Crash node {leader}.",
      until: leader({ not: ["leader"], as: "heir" }),
      seen: "{heir} leads {heir.term}",
      doIt: [crash("leader")],
    },
  ],
  question: {
    title: "two",
    text: "Write.",
    until: finished("put", "a"),
    seen: "Written.",
    doIt: [put("a", "1")],
  },
};

describe("playLesson with an incorrect lesson", () => {
  const [step] = VALID_LESSON.steps;

  test("playLesson reports the lesson, seed and step if a step never completes", () => {
    const without = { ...VALID_LESSON, steps: [{ ...step!, doIt: [] }] };
    expect(() => playLesson(VALID_LESSON, 1)).not.toThrow();
    expect(() => playLesson(without, 1)).toThrow(
      "lesson 'honest', seed 1, 'one': expected the step to complete",
    );
  });

  test("playLesson fails if a step is complete before any action", () => {
    const done = { ...VALID_LESSON, steps: [{ ...step!, until: leader({ as: "heir" }) }] };
    expect(() => playLesson(done, 1)).toThrow("the step is already complete");
  });

  test("playLesson fails if a text uses an unbound name", () => {
    const misspelled = { ...VALID_LESSON, steps: [{ ...step!, seen: "{hair} leads" }] };
    expect(() => playLesson(misspelled, 1)).toThrow("cannot fill in {hair}: expected a name");
  });
});
