/**
 * Checks each lesson's claim about a rule against the variant of Raft without that rule. A lesson
 * that shows the same thing on both would teach nothing about the rule.
 */
import { leaderOf, nodeById } from "@raftarium/observer";
import type { RemovableRule } from "@raftarium/sim-cluster/variants";
import { expect, test } from "vitest";
import {
  autoplayStep,
  LESSONS,
  currentStepOf,
  stepsOf,
} from "../../../packages/lessons/src/index.ts";
import { Student } from "../../../packages/lessons/src/testing/index.ts";

interface Claim {
  readonly lesson: string;
  /** The title of the step whose result makes the claim. */
  readonly step: string;
  readonly rule: RemovableRule;
  /** The failure that, according to the step's result text, the rule prevents. */
  readonly harm: string;
  readonly hasHappened: (student: Student) => boolean;
}

function nodeOf(name: string, { view, progress }: Student) {
  const binding = progress.names[name];
  return binding?.kind === "node" ? nodeById(view, binding.nodeId) : undefined;
}

const anyStores = (key: string, value: string) => (student: Student) =>
  student.view.nodes.some(({ rows }) => rows.some((row) => row.key === key && row.value === value));
const leads = (name: string) => (student: Student) => nodeOf(name, student)?.role === "leader";

const CLAIMS: readonly Claim[] = [
  {
    lesson: "a-write",
    step: "Send a write",
    rule: "commit-majority",
    harm: "an entry on one disk is applied",
    hasHappened: anyStores("fruit", "pear"),
  },
  {
    lesson: "how-many",
    step: "Lose half of the nodes",
    rule: "commit-majority",
    harm: "half of the nodes commit a write",
    hasHappened: anyStores("fruit", "plum"),
  },
  {
    lesson: "split-vote",
    step: "Count the votes",
    rule: "one-vote",
    harm: "both candidates get the third node's vote",
    hasHappened: ({ view }) =>
      view.nodes.filter(({ role, votesGranted }) => role === "candidate" && votesGranted.length > 1)
        .length > 1,
  },
  {
    lesson: "two-sides",
    step: "Write on both sides",
    rule: "commit-majority",
    harm: "the minority commits a write",
    hasHappened: anyStores("drink", "tea"),
  },
  {
    lesson: "two-leaders",
    step: "Send it a write",
    rule: "commit-majority",
    harm: "the stale leader commits a write",
    hasHappened: anyStores("fruit", "fig"),
  },
  {
    lesson: "log-repair",
    step: "Could the node without the tea become leader?",
    rule: "up-to-date",
    harm: "a node without a committed entry is elected",
    hasHappened: leads("d"),
  },
  {
    lesson: "log-matching",
    step: "Offer the new entry",
    rule: "consistency-check",
    harm: "a follower appends after a different entry",
    hasHappened: (student) => nodeOf("f", student)?.entries.at(-1)?.term === 8,
  },
  {
    lesson: "log-matching",
    step: "What if node 7 had timed out first?",
    rule: "terms-first",
    harm: "a long log from an early term wins",
    hasHappened: leads("f"),
  },
  {
    lesson: "figure-8",
    step: "Put the pear on a quorum",
    rule: "commit-current-term",
    harm: "the pear, which is later overwritten, is committed",
    hasHappened: anyStores("fruit", "pear"),
  },
  {
    lesson: "a-stale-read",
    step: "Can the old leader return a stale value?",
    rule: "confirm-reads",
    harm: "a replaced leader answers a linearizable read",
    hasHappened: ({ view }) =>
      [...view.requests.values()].some(
        ({ write, serializable, outcome, nodeId }) =>
          !write && serializable !== true && outcome === "ok" && nodeId !== leaderOf(view)?.nodeId,
      ),
  },
  {
    lesson: "new-members",
    step: "Write on both sides",
    rule: "joint-consensus",
    harm: "both sides commit a write",
    hasHappened: (student) =>
      anyStores("drink", "tea")(student) && anyStores("fruit", "pear")(student),
  },
  {
    lesson: "no-answer",
    step: "Break the connection again",
    rule: "deduplicate",
    harm: "a retried write is applied twice",
    // The revision starts at 1, and the lesson has four writes.
    hasHappened: (student) => student.revisionAt(leaderOf(student.view)?.nodeId ?? 0) > 5,
  },
];

/**
 * Runs the lesson through the claim's step, and reports whether the failure occurred in that step.
 */
function take(student: Student, { step, hasHappened }: Claim) {
  while (currentStepOf(student.progress).title !== step) {
    student.doItForMe();
    student.next();
  }
  for (const move of autoplayStep(() => student)) {
    if (move.kind === "restart") break;
    student.perform(move);
    if (hasHappened(student)) return "harm";
  }
  return student.isDone ? "complete" : "stuck";
}

test.each(CLAIMS)("lesson $lesson shows that $harm only without the rule $rule", (claim) => {
  const lesson = LESSONS.find(({ name }) => name === claim.lesson)!;
  expect(stepsOf(lesson).map(({ title }) => title)).toContain(claim.step);
  expect(take(new Student(lesson), claim)).toBe("complete");
  expect(take(new Student(lesson, lesson.seed, claim.rule), claim)).toBe("harm");
});
