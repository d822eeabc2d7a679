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

test("the cluster demonstrates the answers to 600 practice questions", () => {
  for (let seed = 0; seed < 600; seed += 1)
    checkDemonstrations(practiceQuestionOf(seed, seed % 15));
});
