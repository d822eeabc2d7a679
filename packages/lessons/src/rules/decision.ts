/** Defines a decision, which is one application of a rule by one node. */
import type { ClusterNode, MessageSummary } from "@raftarium/observer";
import type { RefusedVote } from "@raftarium/raft";
import type { RuleName } from "./rules.ts";

export interface RuleVerdict {
  /** The rules that decided, the most specific one first. */
  readonly rules: readonly [RuleName, ...RuleName[]];
  /** A sentence that explains the decision, with the values from this run. */
  readonly text: string;
  /**
   * - `routine`: the decision is too frequent to show unless it is selected.
   * - `notable`: the decision changed the node's state.
   * - `prevented`: the rule stopped something that a node without it would have done.
   * - `violated`: the node did what the rule forbids.
   */
  readonly effect: "routine" | "notable" | "prevented" | "violated";
}

export interface RuleDecision extends RuleVerdict {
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

export function ruleVerdict(
  effect: RuleVerdict["effect"],
  rules: RuleName | RuleVerdict["rules"],
  text: string,
): RuleVerdict {
  return { effect, rules: typeof rules === "string" ? [rules] : rules, text };
}

/** A request that awaits its reply, with the receiver's state when the request arrived. */
export interface ReceivedRequest {
  readonly key: string;
  readonly atUs: number;
  readonly senderId: number;
  readonly message: MessageSummary;
  readonly receiver: ClusterNode;
  /** The first entry that the request replaced, and the term of the new one. */
  replaced?: { readonly index: number; readonly newTerm: number | null };
  /** The voter's reason for a refusal, which the candidate reports when it counts the reply. */
  refusal?: RefusedVote["why"];
}

/** Formats a range of entries, such as "entry 3" or "entries 3 to 5". */
export function formatEntries(first: number, last: number): string {
  return first === last ? `entry ${first}` : `entries ${first} to ${last}`;
}
