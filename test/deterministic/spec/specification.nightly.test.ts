/**
 * Checks the specification itself: its invariants hold, they can be violated, and Quint's evaluator
 * agrees with the JavaScript translation.
 */
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runQuint, SPEC_DIRECTORY } from "../../../tools/spec/quint.ts";
import { describeCounterexample, findCounterexample } from "../../../tools/spec/search.ts";
import { loadSpecification, type Specification } from "../../../tools/spec/specification.ts";
import type { CoreTrace } from "../../../tools/spec/trace.ts";
import { validateSeed } from "../../../tools/spec/validate.ts";
import { formatValue } from "../../../tools/spec/values.ts";

function search(removedRule: string | null, runsMax: number) {
  const spec = loadSpecification(removedRule);
  for (let seed = 1; seed <= runsMax; seed += 1) {
    const counterexample = findCounterexample(spec, seed);
    if (counterexample !== null) return counterexample;
  }
  return null;
}

test("60 random runs of the specification violate no invariant", () => {
  const counterexample = search(null, 60);
  expect(counterexample && describeCounterexample(counterexample)).toBeNull();
});

test.each([
  ["a node votes once in a term", "Election Safety"],
  ["a candidate's log is up to date", "Leader Completeness"],
  ["the previous entry matches", "State Machine Safety"],
  ["only an entry of the leader's term is committed by counting", "Leader Completeness"],
  ["a joint quorum is a majority of the outgoing voters too", "Leader Completeness"],
  ["both nodes have the expected directories", "Leader Completeness"],
  ["a response counts only from the configured address", "Election Safety"],
  ["a quorum has responded to requests sent after the read arrived", "Linearizable Reads"],
  ["a follower requests a read index after the read arrived", "Linearizable Reads"],
])('without the rule "%s", a run violates %s', (rule, invariant) => {
  expect(search(rule, 300)?.invariant).toBe(invariant);
});

type Sample = Pick<CoreTrace, "start" | "actions" | "node">;

/** Returns the start of a real core's trace, choosing the trace with the most kinds of actions. */
function sampleTrace(spec: Specification, actionsMax: number) {
  const samples = new Map<CoreTrace, Sample>();
  const onStep = (trace: CoreTrace) => {
    const sample = samples.get(trace) ?? { start: trace.start, actions: [], node: trace.node };
    if (sample.actions.length >= actionsMax) return;
    samples.set(trace, {
      ...sample,
      actions: [...sample.actions, ...trace.actions],
      node: trace.node,
    });
  };
  for (const seed of [1, 2]) validateSeed(spec, seed, { onStep });
  const varietyOf = ({ actions }: Sample) => new Set(actions.map(({ tag }) => tag)).size;
  return [...samples.values()].toSorted((left, right) => varietyOf(right) - varietyOf(left))[0]!;
}

test("Quint's own evaluator accepts a trace of the core, and confirms a counterexample", () => {
  const rule = "a node votes once in a term";
  const { preVote, isRegistered, steps } = search(rule, 300)!;
  const { start, actions, node } = sampleTrace(loadSpecification(rule), 100);
  const directory = mkdtempSync(join(tmpdir(), "raftarium-spec-"));
  cpSync(SPEC_DIRECTORY, directory, { recursive: true });
  const rules = join(directory, "raft.qnt");
  writeFileSync(rules, readFileSync(rules, "utf8").replace(`"${rule}" ->`, "$& true or"));
  const events = steps.map(([address, event]) => ({ address, event }));
  const source = `module replay {
    import raft.* from "./raft"
    import cluster.* from "./cluster"
    run traceTest = assert(${formatValue(actions)}.foldl(start(${start.map(formatValue).join(", ")}),
      (n, a) => n.attempt(a)) == ${formatValue(node)})
    run counterexampleTest = assert(${formatValue(events)}
      .foldl(newWorld(${preVote}, ${isRegistered}), (w, e) => w.after(e.address, e.event))
      .invariants().select(i => not(i._2)) == ["Election Safety" -> false])
  }`;
  const file = join(directory, "replay.qnt");
  writeFileSync(file, source);
  const { output } = runQuint(["test", file, "--backend", "typescript", "--max-samples", "1"]);
  expect(output).toContain("2 passing");
});
