/** The interface of the checks for the rules of Figure 2. */
import type { NodeFormatter } from "../explain/format.ts";
import type { RunTimeline } from "../explain/timeline.ts";
import type { Membership } from "../membership.ts";
import type { Finding } from "../run.ts";
import type { NodeStep } from "../step.ts";
import type { Absences, Proof } from "./absences.ts";
import type { ClusterHistory } from "./history.ts";
import { RULE_STATEMENTS, type RuleName } from "./statements.ts";

export interface RuleContext {
  readonly naming: NodeFormatter;
  readonly membership: Membership;
  readonly history: ClusterHistory;
  readonly absences: Absences;
  readonly timeline: RunTimeline;
  /** True if the events come from several files. */
  readonly isMerged: boolean;
  /** The time of the current event on the run's clock, which never goes back. */
  readonly nowUs: () => number;
  /** Returns true if the lab tracer prints every state, so that no election can be missing. */
  readonly isTraced: () => boolean;
}

export interface BrokenRule extends Omit<Finding, "atUs" | "line" | "kind" | "source"> {
  /** The responsible lines, if they are not those of the current event. */
  readonly source?: Finding["source"];
  /** When the node began to break the rule, if that is before the event that reveals it. */
  readonly sinceUs?: number;
  /** True if the evidence suggests a mistake without proving it. */
  readonly isSuspicion?: boolean;
  /** True if the proof reads a printed log. The default follows from the rule's name. */
  readonly dependsOnLog?: boolean;
  /** Set if output that is read later can weaken or refute the finding. */
  readonly proof?: () => Proof;
}

export interface RuleCheck {
  take(step: NodeStep): BrokenRule | null;
}

export function describeRule(name: RuleName): Pick<Finding, "name" | "promise"> {
  return { name, promise: RULE_STATEMENTS[name] };
}
