/** Runs the checks for the rules of Figure 2 on each step of a run. */
import type { NodeStep } from "../step.ts";
import { AppendRules } from "./appends.ts";
import { CommitRules, type CommitContext } from "./commits.ts";
import { FollowerCommitRules } from "./follower-commits.ts";
import { RestartRules } from "./restarts.ts";
import { RequestRules } from "./requests.ts";
import type { BrokenRule, RuleCheck } from "./rule.ts";
import { SnapshotRules } from "./snapshots.ts";
import { VoteRules } from "./votes.ts";

export class RuleChecker {
  readonly #context: CommitContext;
  readonly #checks: readonly RuleCheck[];

  constructor(context: CommitContext) {
    this.#context = context;
    // One mistake can break several rules, so the more specific checks come first.
    const kinds = [
      RestartRules,
      SnapshotRules,
      RequestRules,
      VoteRules,
      AppendRules,
      CommitRules,
      FollowerCommitRules,
    ];
    this.#checks = kinds.map((Kind) => new Kind(context));
  }

  /** Returns the first rule that a step breaks, or null. */
  take(step: NodeStep): BrokenRule | null {
    const broken = this.#checks.flatMap((check) => check.take(step) ?? []);
    this.#context.history.take(step, this.#context.nowUs());
    this.#context.absences.take(step.node.nodeId);
    // A stopped instance may keep running for a while, but it is no longer part of the cluster.
    if (step.node.isStopped) return null;
    return broken.find(({ isSuspicion }) => isSuspicion !== true) ?? broken[0] ?? null;
  }
}
