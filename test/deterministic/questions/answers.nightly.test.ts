import { practiceQuestionOf } from "../../../packages/lessons/src/questions/index.ts";
import { expect, test } from "vitest";
import { checkDemonstrations } from "./check-demonstrations.ts";
import { AnswerChecker } from "./exhaustive.ts";

test.each([
  { nodeCount: 3, termMax: 4, lengthMax: 4, elections: 3 },
  { nodeCount: 4, termMax: 4, lengthMax: 3, elections: 3 },
  { nodeCount: 5, termMax: 5, lengthMax: 2, elections: 3 },
  { nodeCount: 5, termMax: 3, lengthMax: 3, elections: 3 },
])("every answer agrees with an exhaustive search within %j", (bounds) => {
  expect(new AnswerChecker().checkAll(bounds).mismatches).toEqual([]);
});

test.each(Array.from({ length: 15 }, (_, position) => position))(
  "the cluster demonstrates the answer to practice question %i of 40 seeds",
  (position) => {
    for (let seed = position; seed < 600; seed += 15)
      checkDemonstrations(practiceQuestionOf(seed, position));
  },
);
