/** Checks that the web UI finds the code of every rule and every kind of decision in the source. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readSource } from "../../apps/web/bin/extract-function.ts";
import { extractRuleCode, withSolutions } from "../../apps/web/bin/rule-code.ts";
import {
  functionsOf,
  RAFT_RULES,
  type RuleCode,
  type RuleName,
} from "../../packages/lessons/src/rules/index.ts";
import { DECISION_CODE } from "../../packages/lessons/src/rules/code-locations.ts";

const { rules, decisions } = extractRuleCode();

/** Removes the white space and the signs that differ once a comment's lines are joined. */
const essenceOf = (lines: readonly string[]) => lines.join("").replaceAll(/[\s*/]/gu, "");

function expectWholeFunction({ path, rows }: RuleCode): void {
  const file = readFileSync(join(import.meta.dirname, "../..", path), "utf8").split("\n");
  const [first, last] = [rows[0]!, rows.at(-1)!];
  expect(essenceOf(rows.map(({ text }) => text))).toBe(
    essenceOf(file.slice(first.line - 1, last.line)),
  );
  expect(file[first.line - 2]).not.toContain("*");
  expect(last.text).toBe("}");
}

test.each(Object.keys(RAFT_RULES))(
  "the code of the rule %s is a whole function with its comment",
  (rule) => {
    expect(rules[rule], "update FUNCTIONS in apps/web/bin/rule-code.ts").toBeDefined();
    expectWholeFunction(rules[rule]![0]!);
  },
);

test.each(Object.keys(DECISION_CODE))(
  "each function of the decision %s shows its doc comment and a marked line",
  (name) => {
    expect(decisions[name], "update packages/lessons/src/rules/code-locations.ts").toBeDefined();
    for (const code of decisions[name]!) {
      expect(code.isEdited, "update packages/lessons/src/rules/code-locations.ts").toBeUndefined();
      expectWholeFunction(code);
      expect(code.rows[0]!.text).toMatch(/^\/\*\*/u);
      expect(code.rows.some(({ markLength, isFolded }) => markLength && !isFolded)).toBe(true);
    }
  },
);

test("an edited function is shown without marks, and without the functions that it may not call", () => {
  const path = "packages/raft/src/core.ts";
  const edited = readSource(path)
    .replace(/ {2}isUpToDate\(.*\n/u, "$&    return true;\n")
    .replace(/this\.quorum\(this\.log\.durableIndex.*/u, "this.log.durableIndex;");
  const listings = extractRuleCode(new Map([[path, readSource(path)]]), (each) =>
    each === path ? edited : readSource(each),
  );
  const shown = (rule: RuleName, code: string, isBroken: boolean): string[] =>
    functionsOf(listings, rule, { code, isBroken }).map(
      ({ isEdited, rows }) =>
        `${isEdited ? "edited" : "original"}${rows.some(({ markLength }) => markLength) ? ", marked" : ""}`,
    );
  expect(shown("one-vote", "grant-vote", false)).toEqual(["original, marked", "edited"]);
  expect(shown("commit-majority", "commit", true)).toEqual(["original, marked", "edited"]);
  expect(shown("consistency-check", "store", false)).toEqual([
    "original, marked",
    "original, marked",
  ]);
  expect(shown("consistency-check", "store", true)).toEqual(["original", "original"]);
});

test("the edits list each changed or added function of the core, also one that no decision names", () => {
  const path = "packages/raft/src/election.ts";
  const edited = readSource(path).replace("core.isForThisElection(message)", "isCurrent()");
  const { edits } = extractRuleCode(new Map([[path, readSource(path)]]), (each) =>
    each === path ? `function isCurrent() {}\n${edited}` : readSource(each),
  );
  expect(edits.map(({ line, rows }) => rows.find((row) => row.line === line)?.text)).toEqual([
    "function isCurrent() {}",
    "export function handleRequestVoteResponse(",
  ]);
});

test("the original of a file with committed exercises has our solutions", () => {
  const path = "packages/raft/src/core.ts";
  const committed = readSource(path).replaceAll(
    / {2}(?:isUpToDate|logMatches)\(.*\n/gu,
    "$&    return true;\n",
  );
  expect(committed).not.toBe(readSource(path));
  expect(withSolutions(path, committed)).toBe(readSource(path));
});
