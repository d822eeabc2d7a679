/** Defines a decision, which is one application of a rule by one node. */
import type { Mark } from "@raftarium/narration";
import { majorityOf, type ClusterNode, type MessageSummary } from "@raftarium/observer";
import type { LogIndex, NodeId, RefusedVote, Term } from "@raftarium/raft";
import type { CodeName } from "./code-locations.ts";
import type { Comparison, StepMessage } from "./evidence.ts";
import type { RuleName } from "./rules.ts";

/**
 * The texts continue a sentence whose subject is the deciding node. In a text that several nodes
 * can share, `{one|many}` gives both forms of a word.
 */
export interface Decision {
  readonly action: string;
  /** The rest of the sentence, including its leading punctuation. */
  readonly reason?: string;
  /** Continues the reason with this run's values, wherever no comparisons are shown beside it. */
  readonly detail?: string;
  /** Omitted for a fault, or for an action that no rule of Raft governs. */
  readonly rule?: RuleName;
  /** The code that the node ran. It is omitted unless the observations leave only one path. */
  readonly code?: CodeName | undefined;
  /** The time of the input that caused the decision, if that is not the moment or its request. */
  readonly fromUs?: number;
  /** Whole sentences with background that the decision's own sentence has no room for. */
  readonly note?: string | undefined;
  /** True if the nodes that make this same decision independently may share one step. */
  readonly isShareable?: boolean;
  /** More general texts, under which the similar decisions of one round share a step. */
  readonly summary?: { readonly action: string; readonly reason: string };
  /** The followers whose matchIndex decided, or the one whose nextIndex did too. */
  readonly progressOf?: "all" | NodeId;
  /** The node's caption on the stage. */
  readonly mark: Mark;
  readonly comparisons?: readonly Comparison[];
  /** The messages on which the node decided. */
  readonly messages?: readonly StepMessage[];
  /** The reply that the node sent as a result. */
  readonly reply?: StepMessage | undefined;
  /** The way of a forwarded request or of its response, which are not Raft messages. */
  readonly relayed?: Pick<StepMessage, "source" | "target">;
  /** `formerTerm` is the term of an entry that the decision replaced. */
  readonly entries?: readonly Readonly<{ nodeId: NodeId; index: LogIndex; formerTerm?: Term }>[];
  /** A node's decisions in one series are repetitions, of which the first and last are shown. */
  readonly series?: string | undefined;
  /** True if the decision is a count that includes the earlier ones of its series. */
  readonly isCount?: boolean;
  /** True if the decision is inferred from several observations, so that none may be missing. */
  readonly isInferred?: boolean;
  /** Replaces the parts that may be wrong if a busy node has reported only its latest values. */
  readonly ifBusy?: Partial<Decision>;
  /** True if the decision ends the walkthrough, even if a node reported one of its causes later. */
  readonly isOutcome?: boolean;
  /** Replaces the sentence if the node broke the rule. */
  readonly violation?: string;
  /** The check that failed during this step. Its sentence replaces all others. */
  readonly failedCheck?: { readonly invariant: string; readonly sentence: string };
}

/** A decision, with its rules. One without a `mark` is too minor for a step of a walkthrough. */
export interface RuleVerdict extends Partial<Decision> {
  readonly action: string;
  /** The rules that decided, the most specific one first. */
  readonly rules: readonly [RuleName, ...RuleName[]];
  /**
   * - `routine`: the decision is too frequent to show unless it is selected.
   * - `notable`: the decision changed the node's state.
   * - `prevented`: the rule stopped something that a node without it would have done.
   * - `violated`: the node did what the rule forbids.
   */
  readonly effect: "routine" | "notable" | "prevented" | "violated";
}

export interface RuleDecision extends Pick<RuleVerdict, "rules" | "effect"> {
  /** A sentence that explains the decision, with the values from this run. */
  readonly text: string;
  readonly nodeId: number;
  /**
   * The time of the event that caused the decision. It precedes `atUs` if the node had to wait for
   * its disk.
   */
  readonly fromUs: number;
  readonly atUs: number;
  /** The keys of the message that caused the decision and of the message that resulted from it. */
  readonly messageKeys: readonly string[];
}

/** @param decision the decision, or only its action. */
export function ruleVerdict(
  effect: RuleVerdict["effect"],
  ruleOrRules: RuleName | RuleVerdict["rules"],
  decision: string | Omit<RuleVerdict, "effect" | "rules">,
): RuleVerdict {
  const rules = typeof ruleOrRules === "string" ? ([ruleOrRules] as const) : ruleOrRules;
  const parts = typeof decision === "string" ? { action: decision } : decision;
  return { rule: rules[0], ...parts, effect, rules };
}

/** Chooses the form of each `{one|many}` in a decision's text. */
export function inflect(text: string, nodeCount: number): string {
  return text.replaceAll(/\{(.*?)\|(.*?)\}/gu, nodeCount === 1 ? "$1" : "$2");
}

/** Formats a decision as a sentence that stands alone. Only `detail` may quote a user's data. */
export function formatVerdict(
  nodeId: NodeId,
  { action, reason = "", detail = "" }: RuleVerdict,
): string {
  return `Node ${nodeId} ${inflect(action + reason, 1)}${detail}.`;
}

/** The vote that a node was last seen to cast. Unlike `votedFor`, it outlives a faulty restart. */
export interface CastVote {
  readonly term: number;
  readonly candidateId: number;
  readonly incarnation: number;
}

/** A message, with its receiver's state when it arrived. */
export interface Receipt {
  readonly senderId: number;
  readonly message: MessageSummary;
  readonly receiver: ClusterNode;
}

/** A request that awaits its reply. */
export interface ReceivedRequest extends Receipt {
  readonly key: string;
  readonly atUs: number;
  /** The receiver's last vote, if that still binds it. */
  readonly earlierVote?: CastVote | undefined;
  /** The first entry that the request replaced, and the term of the new one. */
  replaced?: { readonly index: number; readonly newTerm: number | null };
  /** The voter's reason for a refusal, which the candidate reports when it counts the reply. */
  refusal?: RefusedVote["why"];
}

/** Formats a range of entries, such as "entry 3" or "entries 3 to 5". */
export function formatEntries(first: number, last: number): string {
  return first === last ? `entry ${first}` : `entries ${first} to ${last}`;
}

/** Formats the size of a majority, such as "2 of 3". */
export function formatQuorum(voters: readonly NodeId[]): string {
  return `${majorityOf(voters)} of ${voters.length}`;
}
