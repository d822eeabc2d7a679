/** Compares the JavaScript translation with Quint's evaluator, on allowed and forbidden steps. */
import { cpSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runQuint, SPEC_DIRECTORY } from "../../../tools/spec/quint.ts";
import { loadSpecification } from "../../../tools/spec/specification.ts";
import type { Message, Node, Specification } from "../../../tools/spec/specification.ts";
import { validateSeed } from "../../../tools/spec/validate.ts";
import { formatWith, type Variant } from "../../../tools/spec/values.ts";

interface Step {
  readonly node: Node;
  readonly action: Variant;
  readonly outcome: ReturnType<Specification["perform"]>;
}

const SEED_COUNT = 20;
/** Each action is repeated on the state that a node had this many actions earlier. */
const STALE_ACTIONS = 125;

function brokenRules({ outcome }: Step): string[] {
  return outcome.rules.filter(([, holds]) => !holds).map(([name]) => name);
}

/**
 * Returns the step with the shortest log for each combination of action, message type and broken
 * rules. The actions come from real cores, and break rules when they are repeated on a stale state.
 */
function sampleSteps(spec: Specification): Step[] {
  const samples = new Map<string, Step>();
  const sample = (node: Node, action: Variant): Step["outcome"] => {
    const step = { node, action, outcome: spec.perform(node, action) };
    const payload = action.value as Partial<Message> & { message?: Message };
    const key = [action.tag, (payload.message ?? payload).body?.tag, ...brokenRules(step)].join();
    const shortest = samples.get(key)?.node.log.entries.length ?? Infinity;
    if (node.log.entries.length < shortest) samples.set(key, step);
    return step.outcome;
  };
  const recent: Node[] = [];
  const perform: Specification["perform"] = (node, action) => {
    if (recent.push(node) > STALE_ACTIONS) recent.shift();
    try {
      sample(recent[0]!, action);
    } catch {
      // The action may refer to an entry or a write that the stale state lacks.
    }
    return sample(node, action);
  };
  for (let seed = 1; seed <= SEED_COUNT; seed += 1) validateSeed({ ...spec, perform }, seed);
  return [...samples.values()];
}

/** Returns a module with a test for each step. Quint reads slowly, so each value is defined once. */
function moduleOf(steps: readonly Step[]): string {
  const names = new Map<string, string>();
  const nameOf = (value: unknown): string => {
    const expression = formatWith(value, nameOf);
    if (typeof value !== "object") return expression;
    if (!names.has(expression)) names.set(expression, `value${names.size}`);
    return names.get(expression)!;
  };
  const tests = steps.map(({ node, action, outcome }, at) => {
    const rules = outcome.rules.map(([name, holds]) => `(${JSON.stringify(name)}, ${holds})`);
    const expected = `{ node: ${nameOf(outcome.node)}, rules: [${rules.join(", ")}] }`;
    return `run step${at}Test = assert(perform(${nameOf(node)}, ${nameOf(action)}) == ${expected})`;
  });
  const values = [...names].map(([expression, name]) => `pure val ${name} = ${expression}`);
  return ["module replay {", 'import raft.* from "./raft"', ...values, ...tests, "}"].join("\n");
}

test(
  "Quint's own evaluator agrees on allowed and forbidden actions",
  { timeout: 1_200_000 },
  () => {
    const steps = sampleSteps(loadSpecification());
    expect(steps.length).toBeGreaterThan(100);
    expect(new Set(steps.map(({ action }) => action.tag)).size).toBeGreaterThanOrEqual(20);
    expect(new Set(steps.flatMap(brokenRules)).size).toBeGreaterThanOrEqual(40);
    const directory = mkdtempSync(join(tmpdir(), "raftarium-spec-"));
    cpSync(SPEC_DIRECTORY, directory, { recursive: true });
    const file = join(directory, "replay.qnt");
    writeFileSync(file, moduleOf(steps));
    const { output } = runQuint(["test", file, "--backend", "typescript", "--max-samples", "1"]);
    expect(output).toContain(`${steps.length} passing`);
  },
);
