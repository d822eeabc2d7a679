/** Detects mistakes in the index and term of a snapshot (section 7). */
import { plainTerm, richText, type TextSpan } from "@raftarium/narration";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { LIKELY_CAUSES, type LikelyCause } from "../explain/causes.ts";
import { entriesStoredStep } from "../explain/commits.ts";
import { isSameEntry, type PrintedEntry } from "../printed-log.ts";
import type { FindingStep } from "../run.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { StateChangeStep, Compaction, SendStep, NodeStep } from "../step.ts";
import { requestSteps } from "./steps.ts";

export class SnapshotRules implements RuleCheck {
  readonly #context: RuleContext;

  constructor(context: RuleContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    if (step.kind === "sent") return this.#sent(step);
    if (step.kind !== "changed" || step.compaction === null || step.compaction.isGap) return null;
    const { compaction } = step;
    return this.#compacted(step, compaction) ?? this.#installed(step, compaction);
  }

  /** Detects a request that has the wrong term for a snapshot's last included entry. */
  #sent({ node, rpc, summary, hasPosition }: SendStep): BrokenRule | null {
    const { reply, prevLogIndex: index, prevLogTerm: term } = summary;
    const own = node.log.termAt(index);
    if (reply || term === 0 || own === 0 || own === term) return null;
    const isAtSnapshot = rpc === "append" && hasPosition && index === node.log.firstIndex - 1;
    if (rpc !== "snapshot" && !isAtSnapshot) return null;
    if (node.role !== "leader" || node.term !== summary.term) return null;
    const request = isAtSnapshot
      ? richText`AppendEntries with prevLogIndex ${index}, where its snapshot ends, and prevLogTerm ${term}`
      : richText`a snapshot with last included index ${index} and last included ${plainTerm(term)}`;
    const sentence = richText`${this.#context.naming.Node(node.nodeId)} sends ${request}, but its entry at that index was of ${plainTerm(own)}.`;
    return mistake(
      node.nodeId,
      sentence,
      this.#storedSteps(node.nodeId, index),
      LIKELY_CAUSES.snapshotTerm,
    );
  }

  /** Detects a compaction after which the remaining entries are at other indexes than before. */
  #compacted(step: StateChangeStep, compaction: Compaction): BrokenRule | null {
    const { node, before, removed, appended } = step;
    const { throughIndex, lastEntry } = compaction;
    if (!compaction.isLocal || before.end === null) return null;
    const shift = node.log.lastIndex - before.end.index;
    const changedFrom = removed[0]?.index ?? before.end.index + 1;
    const oldEntryAt = (index: LogIndex): PrintedEntry | undefined => {
      if (index === throughIndex) return lastEntry;
      return index < changedFrom ? node.log.entryAt(index) : removed[index - changedFrom];
    };
    const isShifted =
      Math.abs(shift) === 1 &&
      node.log.views().every((entry) => isSameEntry(entry, oldEntryAt(entry.index - shift)));
    const isStillLeader = before.role === "leader" && before.term === node.term;
    if (!isShifted && !(isStillLeader && removed.length > 0)) return null;
    // Without a changed entry, the node may also have appended the same command once more.
    const isSuspicion = removed.length === 0;
    if (isSuspicion && (appended[0]?.description ?? "") === "") return null;
    const effect = !isShifted
      ? `the entries from index ${changedFrom} on are no longer the same`
      : shift > 0
        ? "it keeps that entry in its log, so all later entries move up by one index"
        : "it discards the next entry, too, so all later entries move down by one index";
    const sentence = richText`${this.#context.naming.Node(node.nodeId)} takes a snapshot with last included index ${throughIndex}, but ${effect}. Its log ended at index ${before.end.index}, and now ends at index ${node.log.lastIndex}.`;
    const steps = this.#storedSteps(node.nodeId, throughIndex);
    return { ...mistake(node.nodeId, sentence, steps, LIKELY_CAUSES.snapshotIndex), isSuspicion };
  }

  /** Detects a log that begins somewhere other than just after the snapshot. */
  #installed({ node, before }: StateChangeStep, { throughIndex }: Compaction): BrokenRule | null {
    const { history, naming } = this.#context;
    const name = naming.Node(node.nodeId);
    const received = node.inbox.unsettled().filter(({ rpc }) => rpc === "snapshot");
    const offsets = received.map(({ summary }) => Math.abs(summary.prevLogIndex - throughIndex));
    const request = offsets.includes(0) ? undefined : received[offsets.indexOf(1)];
    if (request !== undefined && throughIndex > before.commitIndex) {
      const sentence = richText`${name} installs a snapshot with last included index ${request.summary.prevLogIndex}, but its log then begins at index ${throughIndex + 1}.`;
      const steps = requestSteps(request, node.nodeId, this.#context);
      return {
        ...mistake(node.nodeId, sentence, steps, LIKELY_CAUSES.snapshotIndex),
        isSuspicion: true,
      };
    }
    const committed = Math.max(history.commitIndex, node.commitIndex);
    if (node.role !== "leader" || node.commitIndex === 0 || throughIndex <= committed) return null;
    const sentence = richText`${name} takes a snapshot with last included index ${throughIndex}, although only index ${committed} is committed.`;
    const steps = this.#storedSteps(node.nodeId, throughIndex);
    return {
      ...mistake(node.nodeId, sentence, steps, LIKELY_CAUSES.snapshotIndex),
      isSuspicion: true,
    };
  }

  #storedSteps(nodeId: NodeId, index: LogIndex): readonly FindingStep[] {
    const stored = this.#context.timeline.storedBefore(nodeId, index);
    return stored === undefined ? [] : [entriesStoredStep(stored, this.#context.naming)];
  }
}

function mistake(
  nodeId: NodeId,
  sentence: readonly TextSpan[],
  steps: readonly FindingStep[],
  cause: LikelyCause,
): BrokenRule {
  return { ...describeRule("wrong snapshot index"), nodeIds: [nodeId], sentence, steps, ...cause };
}
