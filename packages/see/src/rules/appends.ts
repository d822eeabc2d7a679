/** Checks how a node handles requests: the term check, the consistency check and truncation. */
import { plainTerm, richText } from "@raftarium/narration";
import type { EntryView } from "@raftarium/observer";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import { entriesStoredStep } from "../explain/commits.ts";
import { formatIndexes } from "../explain/format.ts";
import type { NodeState } from "../node-state.ts";
import { hasStaleTerm, mayDeliverEntry, type InboxRequest } from "../rpc/inbox.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { StateChangeStep, SendStep, NodeStep } from "../step.ts";
import { mergeStepsByTime, requestSteps } from "./steps.ts";

export class AppendRules implements RuleCheck {
  readonly #context: RuleContext;
  /** Requests already reported. A state change and a reply may both reveal the same violation. */
  readonly #reported = new WeakSet<InboxRequest>();

  constructor(context: RuleContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    if (step.kind === "sent") return this.#replied(step);
    return step.kind === "changed" ? (this.#appended(step) ?? this.#truncated(step)) : null;
  }

  #replied({ node, summary, rpc, request, candidates }: SendStep): BrokenRule | null {
    const isCheckable =
      summary.success && (rpc === "append" || rpc === "vote") && node.inbox.isComplete;
    if (!isCheckable || request === undefined || this.#reported.has(request)) return null;
    if (request.isHeartbeat) return null;
    if (candidates.every(hasStaleTerm)) return this.#stale(node, request);
    if (candidates.some((other) => other.mayMatch && !hasStaleTerm(other)) || hasStaleTerm(request))
      return null;
    // A reply with a lower match index acknowledges earlier entries, not this request.
    const { prevLogIndex } = request.summary;
    if (summary.matchIndex < prevLogIndex) return null;
    return this.#mismatch(node, request, node.log.lastIndex);
  }

  #stale({ nodeId }: NodeState, request: InboxRequest): BrokenRule {
    const { naming } = this.#context;
    const { rpc, summary, receiver, id } = request;
    const accepts = rpc === "vote" ? "grants a RequestVote" : "accepts an AppendEntries";
    return {
      ...describeRule("stale request accepted"),
      nodeIds: [id.source, nodeId],
      sentence: richText`${naming.Node(nodeId)} is in ${plainTerm(receiver.term)}, but ${accepts} of ${plainTerm(summary.term)} from ${naming.node(id.source)}.`,
      steps: requestSteps(request, nodeId, this.#context),
      sinceUs: request.atUs,
      ...LIKELY_CAUSES.staleRequest,
    };
  }

  /** Detects a follower that has appended entries although no request passed the consistency check. */
  #appended({ node, before, appended, compaction }: StateChangeStep): BrokenRule | null {
    const [first] = appended;
    if (first === undefined || before.end === null || compaction !== null) return null;
    if (node.role !== "follower" || before.role === "leader" || !node.inbox.isComplete) return null;
    const requests = node.inbox
      .unsettled()
      .filter((request) => mayDeliverEntry(request, first.index));
    const request = requests.at(-1);
    if (request === undefined || this.#reported.has(request)) return null;
    if (request.summary.term !== node.term || requests.some(({ mayMatch }) => mayMatch))
      return null;
    // If the entry at prevLogIndex now matches, a request that was not printed has repaired the
    // log.
    const { prevLogIndex, prevLogTerm } = request.summary;
    const isRepaired = prevLogTerm > 0 && node.log.termAt(prevLogIndex) === prevLogTerm;
    return isRepaired ? null : this.#mismatch(node, request, before.end.index);
  }

  #mismatch({ nodeId, log }: NodeState, request: InboxRequest, lastIndex: number): BrokenRule {
    this.#reported.add(request);
    const { naming } = this.#context;
    const { prevLogIndex, prevLogTerm } = request.summary;
    const own =
      prevLogIndex > lastIndex
        ? richText`its log ends at index ${lastIndex}`
        : richText`its entry at that index is of ${plainTerm(log.termAt(prevLogIndex))}`;
    return {
      ...describeRule("append despite a mismatch"),
      nodeIds: [request.id.source, nodeId],
      sentence: richText`${naming.Node(nodeId)} accepts an AppendEntries with prevLogIndex ${prevLogIndex} and prevLogTerm ${prevLogTerm}, although ${own}.`,
      steps: requestSteps(request, nodeId, this.#context),
      sinceUs: request.atUs,
      ...LIKELY_CAUSES.previousTerm,
    };
  }

  /** Detects a follower that deletes an entry which its leader has, too. */
  #truncated({ node, before, removed, compaction }: StateChangeStep): BrokenRule | null {
    const { nodeId, term, log } = node;
    if (removed.length === 0 || node.role !== "follower") return null;
    const requests = node.inbox
      .unsettled()
      .filter(({ rpc }) => rpc === "append" || rpc === "snapshot");
    // If the term has changed as well, the previous leader may have caused the truncation.
    const isOwnTerm = (request: InboxRequest): boolean =>
      request.summary.term === term || hasStaleTerm(request);
    if (before.term !== term && !requests.every(isOwnTerm)) return null;
    const { history, naming, timeline } = this.#context;
    const inherited = history.leaderOf(term)?.inherited;
    const isNeeded = (entry: EntryView): boolean =>
      log.termAt(entry.index) !== entry.term &&
      (entry.term === term || inherited?.get(entry.index) === entry.term);
    const lost = removed.filter(isNeeded);
    const [first, last] = [lost[0], lost.at(-1)];
    if (first === undefined || last === undefined) return null;
    const request =
      requests.findLast((other) => !mayDeliverEntry(other, last.index)) ?? requests.at(-1);
    const isSnapshot = compaction !== null || requests.at(-1)?.rpc === "snapshot";
    const stored = timeline.storedBefore(nodeId, last.index);
    const committed =
      first.index <= before.commitIndex ? ` Its commit index was ${before.commitIndex}.` : "";
    return {
      ...describeRule("truncation without a conflict"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} deletes ${formatIndexes(first.index, last.index)} from its log without a conflict: its leader in ${plainTerm(term)} has the same ${first === last ? "entry" : "entries"}.${committed}`,
      steps: mergeStepsByTime(
        stored === undefined ? [] : [entriesStoredStep(stored, naming)],
        requestSteps(isSnapshot ? requests.at(-1) : request, nodeId, this.#context),
      ),
      ...(isSnapshot ? LIKELY_CAUSES.snapshotDiscardsLog : LIKELY_CAUSES.staleAppendTruncates),
    };
  }
}
