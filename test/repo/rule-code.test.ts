/** Checks that the web UI finds the function of every rule of Raft in the source. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { extractRuleCode } from "../../apps/web/bin/rule-code.ts";
import { RAFT_RULES, type RuleName } from "../../packages/lessons/src/rules/index.ts";

const extracted = extractRuleCode();

test.each(Object.keys(RAFT_RULES) as RuleName[])(
  "the code of the rule %s is a whole function at the stated line",
  (rule) => {
    expect(extracted[rule], "update FUNCTIONS in apps/web/bin/rule-code.ts").toBeDefined();
    const { path, line, text } = extracted[rule]!;
    const linesOf = (source: string) => source.split("\n").map((each) => each.trim());
    const file = linesOf(readFileSync(join(import.meta.dirname, "../..", path), "utf8"));
    const code = linesOf(text);
    expect(file.slice(line - 1, line - 1 + code.length)).toEqual(code);
    expect(text).toMatch(/\n\}$/);
  },
);
