/** Turns decisions into steps: it drops repetitions, and joins nodes that decide the same thing. */
import { pluralize } from "@raftarium/bytes";
import { formatSubject } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import { inflect } from "../rules/decision.ts";
import type { RuleName } from "../rules/rules.ts";
import type { Comparison, Operand } from "../rules/evidence.ts";
import type { CodeName } from "../rules/code-locations.ts";
import type { TimedDecision } from "./decision.ts";
import type { Meanwhile } from "./meanwhile.ts";

export interface WalkthroughStep {
  /** A short sentence for the list of steps. */
  readonly title: string;
  /** The same sentence with its reason. */
  readonly sentence: string;
  /** Names other changes since the previous step, or is empty. */
  readonly meanwhile: string;
  readonly rule: RuleName | undefined;
  /** True if the node did what the rule forbids. */
  readonly isBroken: boolean;
  /** The invariant whose check failed during this step. */
  readonly failedInvariant: string | undefined;
  /** The code that every node of the step ran. */
  readonly code: CodeName | undefined;
  readonly note: string | undefined;
  readonly comparisons: readonly Comparison[];
  /** The nodes' decisions, in the order in which they were made. */
  readonly decisions: readonly TimedDecision[];
  /** The cluster just after the last of them. */
  readonly view: ClusterView;
}

type Decisions = readonly TimedDecision[];

interface Repeated extends TimedDecision {
  /** The number of earlier decisions of its series that this one stands for. */
  readonly skippedCount: number;
}

const textOf = ({ action, reason = "", violation }: TimedDecision): string =>
  violation ?? action + reason;

const keyOf = ({ nodeId, series }: TimedDecision): string => `${nodeId} ${series}`;

/** Keeps the first and the last decision of each series, or only the last of a growing count. */
function withoutRepetitions(decisions: Decisions): readonly Repeated[] {
  const allSeries = new Map<string, TimedDecision[]>(decisions.map((each) => [keyOf(each), []]));
  for (const each of decisions) {
    const series = allSeries.get(keyOf(each))!;
    // A follower rejects each heartbeat that was sent before its first rejection arrived.
    if (each.rule !== "consistency-check" || each.action !== series.at(-1)?.action)
      series.push(each);
  }
  return decisions.flatMap((each) => {
    const series = each.series === undefined ? [each] : allSeries.get(keyOf(each))!;
    const { isCount = false } = each;
    if (each === series.at(-1))
      return { ...each, skippedCount: isCount ? 0 : Math.max(0, series.length - 2) };
    return each === series[0] && !isCount ? { ...each, skippedCount: 0 } : [];
  });
}

/** Returns true if a later decision was made by a node of the group, or on a message from one. */
function dependsOn({ nodeId, messages = [] }: TimedDecision, group: Decisions): boolean {
  return group.some(
    (each) =>
      each.nodeId === nodeId ||
      messages.some(
        ({ source, sentAtUs = Infinity }) => source === each.nodeId && sentAtUs >= each.atUs,
      ),
  );
}

/** Decisions can share a step only if they ran the same code and have the same text or summary. */
const groupKeyOf = (decision: TimedDecision): string =>
  `${decision.code} ${textOf({ ...decision, ...decision.summary })}`;

/** Returns true if the group already has this node's decision on a message from the same sender. */
function beginsNextRound({ nodeId, messages }: TimedDecision, group: Decisions): boolean {
  const source = messages?.[0]?.source;
  return group.some((each) => each.nodeId === nodeId && each.messages?.[0]?.source === source);
}

/** Returns true if a later decision begins a campaign of a node whose message the group has lost. */
function isCampaignAfterLoss({ nodeId, rule, summary }: TimedDecision, group: Decisions): boolean {
  const isCampaign = !summary && (rule === "pre-vote" || rule === "start-election");
  return isCampaign && group.some((lost) => lost.messages?.[0]?.source === nodeId);
}

/** Like `dependsOn`, but counts only messages that are refusals, since only those carry the group's result. */
function dependsOnRefusal(later: TimedDecision, group: Decisions): boolean {
  const messages = later.messages?.filter(({ message }) => message.reply && !message.success) ?? [];
  return dependsOn({ ...later, messages }, group);
}

/**
 * Returns true if a decision may share the step of an earlier group with the same key. That step
 * then moves past the decisions in `between`, so none of them may be a consequence of it.
 */
function canShareStep(decision: TimedDecision, group: Decisions, between: Decisions): boolean {
  const { summary, isShareable = false, messages: [cause] = [] } = decision;
  // Nodes that make exactly the same decision share a step if they made it independently.
  if (summary === undefined)
    return isShareable && ![...between, decision].some((each) => dependsOn(each, group));
  // A summary stands for the lost messages or the refusals of one round.
  if (beginsNextRound(decision, group)) return false;
  const isConsequence = cause?.isLost ? isCampaignAfterLoss : dependsOnRefusal;
  return !between.some((each) => isConsequence(each, group));
}

/** Returns the decisions of each step. A step takes the position of its last decision. */
function groupIntoSteps(decisions: readonly Repeated[]): readonly (readonly Repeated[])[] {
  const groups: Repeated[][] = [];
  for (const decision of decisions) {
    const at = groups.findLastIndex(([first]) => groupKeyOf(first!) === groupKeyOf(decision));
    const joins = at >= 0 && canShareStep(decision, groups[at]!, groups.slice(at + 1).flat());
    groups.push([...(joins ? groups.splice(at, 1)[0]! : []), decision]);
  }
  return groups;
}

function union(one: Operand, other?: Operand): Operand {
  const nodeIds = [...new Set([...one.nodeIds, ...(other?.nodeIds ?? [])])];
  return { ...one, nodeIds: nodeIds.toSorted((a, b) => a - b) };
}

/** Joins comparisons that differ only in the nodes that hold the same values. */
function mergeComparisons(comparisons: readonly Comparison[]): readonly Comparison[] {
  const byValues = new Map<string, Comparison>();
  for (const each of comparisons) {
    const key = JSON.stringify([each.left, each.right.name, each.right.value]);
    byValues.set(key, { ...each, right: union(each.right, byValues.get(key)?.right) });
  }
  return [...byValues.values()];
}

export function stepsOf(decisions: Decisions, meanwhile: Meanwhile): readonly WalkthroughStep[] {
  return groupIntoSteps(withoutRepetitions(decisions)).map((group, at, all) => {
    const last = group.at(-1)!;
    const { violation, failedCheck, rule, code, view } = last;
    const isUniform = group.every((each) => textOf(each) === textOf(last));
    const { action, reason = "" } = isUniform ? last : last.summary!;
    const nodeIds = [...new Set(group.map(({ nodeId }) => nodeId))];
    const subject = formatSubject(nodeIds);
    const count = Math.min(...group.map(({ skippedCount }) => skippedCount));
    const skipped = count === 0 ? "" : ` (after ${pluralize(count, "similar step")})`;
    return {
      title: `${subject} ${inflect(action, nodeIds.length)}${skipped}.`,
      sentence:
        failedCheck?.sentence ??
        violation ??
        `${subject} ${inflect(action + reason, nodeIds.length)}.`,
      meanwhile: at === 0 ? "" : meanwhile.format(all[at - 1]!.at(-1)!.view, group),
      rule,
      isBroken: violation !== undefined,
      failedInvariant: failedCheck?.invariant,
      code,
      note: group[0]!.note,
      comparisons: mergeComparisons(group.flatMap(({ comparisons = [] }) => comparisons)),
      decisions: group,
      view,
    };
  });
}
