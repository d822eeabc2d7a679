/** Explains violations in which a committed entry is missing from a log or differs in it. */
import { pluralize } from "@raftarium/bytes";
import type { ViolationFacts } from "@raftarium/checker";
import type { NodeId } from "@raftarium/raft";
import { capitalized, plainTerm, richText } from "@raftarium/narration";
import type { FindingStep } from "../run.ts";
import {
  isUpToDate,
  type RunTimeline,
  type CommitRecord,
  type Truncation,
  type GrantedVote,
  type StoredEntries,
} from "./timeline.ts";
import { LIKELY_CAUSES, type LikelyCause, type ViolationExplanation } from "./causes.ts";
import { formatIndexes, formatLogEnd, type NodeFormatter } from "./format.ts";

type FactsOf<Kind extends ViolationFacts["kind"]> = Extract<ViolationFacts, { kind: Kind }>;

export function commitStep(commit: CommitRecord, naming: NodeFormatter): FindingStep {
  const { atUs, nodeId, index, inTerm, holders, messageId } = commit;
  const have =
    holders.length === 0
      ? "."
      : `: ${naming.nodes(holders)} ${holders.length === 1 ? "has" : "have"} it.`;
  const words = richText`${naming.Node(nodeId)} commits index ${index} in ${plainTerm(inTerm)}${have}`;
  return { atUs, nodeId, words, ...(messageId !== null && { messageId }) };
}

export function entriesStoredStep(stored: StoredEntries, naming: NodeFormatter): FindingStep {
  const { atUs, nodeId, fromIndex, end, messageId } = stored;
  const words = richText`${naming.Node(nodeId)} stores ${formatIndexes(fromIndex, end.index)}. Its log ${formatLogEnd(end)}.`;
  return { atUs, nodeId, words, ...(messageId !== null && { messageId }) };
}

/**
 * Finds a vote that was granted although the voter's log was more up to date than the candidate's.
 */
function findInvalidVote(
  grants: readonly GrantedVote[],
  timeline: RunTimeline,
): GrantedVote | undefined {
  return grants.find(({ candidateId, ofTerm, end }) => {
    const candidacy = timeline.candidacyOf(candidateId, ofTerm);
    const isKnown = candidacy !== undefined && (end.term > 0 || end.index === 0);
    return isKnown && !isUpToDate(candidacy, end);
  });
}

function grantStep(grant: GrantedVote, isInvalid: boolean, naming: NodeFormatter): FindingStep {
  const { atUs, nodeId, messageId, end, candidateId } = grant;
  const own = isInvalid ? richText`, although its own log ${formatLogEnd(end)}` : "";
  const words = richText`${naming.Node(nodeId)} votes for ${naming.node(candidateId)}${own}.`;
  return { atUs, nodeId, words, messageId };
}

/**
 * Returns the events that led to the election of a term's leader, and any invalid votes that the
 * leader received.
 */
export function electionSteps(
  leaderId: NodeId,
  ofTerm: number,
  timeline: RunTimeline,
  naming: NodeFormatter,
): { readonly steps: readonly FindingStep[]; readonly invalidVotes: readonly GrantedVote[] } {
  const candidacy = timeline.candidacyOf(leaderId, ofTerm);
  const grants = timeline.grants.filter(
    (grant) => grant.candidateId === leaderId && grant.ofTerm === ofTerm,
  );
  const invalidVotes = grants.filter((grant) => findInvalidVote([grant], timeline) !== undefined);
  const steps = grants.map((grant) => grantStep(grant, invalidVotes.includes(grant), naming));
  if (candidacy === undefined) return { steps, invalidVotes };
  const name = naming.Node(leaderId);
  const words = richText`${name} requests votes in ${plainTerm(ofTerm)}. Its log ${formatLogEnd(candidacy)}.`;
  // Attach a granted RequestVote to this step of the explanation, preferring a request that should
  // have been rejected.
  const [messageId] = [...invalidVotes, ...grants].flatMap(
    ({ nodeId }) => candidacy.messageIds.get(nodeId) ?? [],
  );
  const first = { atUs: candidacy.atUs, nodeId: leaderId, words };
  return {
    steps: [messageId === undefined ? first : { ...first, messageId }, ...steps],
    invalidVotes,
  };
}

/** Returns true if an AppendEntries truncated a log although none of its entries conflicted. */
function isUnnecessaryTruncation({ fromIndex, by }: Truncation): boolean {
  if (by === null) return false;
  const { prevLogIndex, prevLogTerm, entryCount } = by.message;
  const agrees = by.previousTerm === 0 || by.previousTerm === prevLogTerm;
  return agrees && fromIndex > prevLogIndex + entryCount;
}

function truncationStep(
  { atUs, nodeId, fromIndex, throughIndex, by }: Truncation,
  naming: NodeFormatter,
): FindingStep {
  const range = formatIndexes(fromIndex, throughIndex);
  const trigger = by === null ? "" : ` after a message from ${naming.node(by.sourceId)}`;
  const words = richText`${naming.Node(nodeId)} deletes ${range}${trigger}.`;
  return { atUs, nodeId, words, ...(by !== null && { messageId: by.messageId }) };
}

/** Determines the likely reason why an entry that was reported as committed was lost. */
function causeOf(
  index: number,
  timeline: RunTimeline,
): { cause: LikelyCause; steps: readonly Truncation[] } {
  const commit = timeline.commitOf(index);
  const all = timeline.truncations.filter(
    ({ fromIndex, throughIndex }) => fromIndex <= index && throughIndex >= index,
  );
  const unnecessary = all.filter(isUnnecessaryTruncation);
  if (unnecessary.length > 0)
    return { cause: LIKELY_CAUSES.staleAppendTruncates, steps: unnecessary.slice(0, 2) };
  if (commit === null || commit.entryTerm === 0) return { cause: LIKELY_CAUSES.unknown, steps: [] };
  const truncations = all.filter(({ atUs }) => atUs >= commit.atUs);
  if (commit.entryTerm < commit.inTerm) return { cause: LIKELY_CAUSES.earlierTerm, steps: [] };
  const isMajority = commit.holders.length * 2 > timeline.nodeCount;
  if (!isMajority) return { cause: LIKELY_CAUSES.majority, steps: [] };
  const restarted = timeline.starts.filter(({ atUs }) => atUs > commit.atUs);
  if (restarted.length > 0)
    return { cause: LIKELY_CAUSES.stableStorage, steps: truncations.slice(0, 2) };
  return { cause: LIKELY_CAUSES.unknown, steps: truncations.slice(0, 2) };
}

export function explainMissingEntry(
  leaderId: NodeId,
  facts: FactsOf<"committed-missing">,
  timeline: RunTimeline,
  naming: NodeFormatter,
): ViolationExplanation {
  const { index, leaderTerm, committedIn, foundTerm, committedTerm } = facts;
  const { steps, invalidVotes } = electionSteps(leaderId, leaderTerm, timeline, naming);
  const commit = timeline.commitOf(index);
  const found =
    foundTerm === null
      ? richText`without index ${index}, which was`
      : richText`with an entry of ${plainTerm(foundTerm)} at index ${index}, but an entry of ${plainTerm(committedTerm)} was`;
  const leads = richText`${naming.Node(leaderId)} leads ${plainTerm(leaderTerm)} ${found}`;
  const voters = [...new Set(invalidVotes.map(({ nodeId }) => nodeId))].toSorted((a, b) => a - b);
  const although =
    voters.length === 0
      ? ""
      : ` ${capitalized(naming.nodes(voters))} voted for it although ${
          voters.length === 1 ? "its log is" : "their logs are"
        } more up to date.`;
  const other = causeOf(index, timeline);
  const all = [
    ...(commit === null ? [] : [commitStep(commit, naming)]),
    ...(invalidVotes.length > 0
      ? []
      : other.steps.map((truncation) => truncationStep(truncation, naming))),
    ...steps,
  ];
  return {
    sentence: richText`${leads} committed in ${plainTerm(committedIn)}.${although}`,
    steps: all.toSorted((a, b) => a.atUs - b.atUs),
    ...(invalidVotes.length > 0 ? LIKELY_CAUSES.upToDate : other.cause),
  };
}

/** Explains a node that commits a conflicting or missing entry, or deletes a committed one. */
export function explainCommittedEntryConflict(
  nodeId: NodeId,
  facts: FactsOf<"committed-differs" | "committed-beyond-log" | "committed-cut">,
  timeline: RunTimeline,
  naming: NodeFormatter,
): ViolationExplanation {
  const name = naming.Node(nodeId);
  const last = timeline.appendOf(nodeId);
  const lastSteps: FindingStep[] = [];
  if (last !== null) {
    const { prevLogIndex, entryCount, leaderCommit } = last.message;
    const payload =
      entryCount === 0
        ? "no entries"
        : `${pluralize(entryCount, "entry", "entries")} after index ${prevLogIndex}`;
    const words = richText`${naming.Node(last.sourceId)} sends ${naming.node(nodeId)} ${payload}, with leaderCommit ${leaderCommit}.`;
    lastSteps.push({ atUs: last.atUs, nodeId: last.sourceId, words, messageId: last.messageId });
  }
  const matchedThrough =
    last === null ? Infinity : last.message.prevLogIndex + last.message.entryCount;
  if (facts.kind === "committed-cut") {
    const { fromIndex, commitIndex } = facts;
    const truncation = timeline.truncations.findLast((other) => other.nodeId === nodeId);
    const isUnnecessary = truncation !== undefined && isUnnecessaryTruncation(truncation);
    const sentence = richText`${name} truncates its log from index ${fromIndex}, although its commit index is ${commitIndex}.`;
    const cause = isUnnecessary
      ? LIKELY_CAUSES.staleAppendTruncates
      : causeOf(fromIndex, timeline).cause;
    return { sentence, steps: lastSteps, ...cause };
  }
  if (facts.kind === "committed-beyond-log") {
    const { index, lastIndex } = facts;
    const sentence = richText`${name} commits index ${index}, but its log ends at index ${lastIndex}.`;
    return { sentence, steps: lastSteps, ...LIKELY_CAUSES.beyondAppend };
  }
  const { index, committedTerm, foundTerm } = facts;
  const commit = timeline.commitOf(index);
  const steps = [...(commit === null ? [] : [commitStep(commit, naming)]), ...lastSteps];
  const sentence = richText`${name} commits an entry of ${plainTerm(foundTerm)} at index ${index}, where an entry of ${plainTerm(committedTerm)} is already committed.`;
  const isMismatch =
    last !== null && last.previousTerm > 0 && last.previousTerm !== last.message.prevLogTerm;
  if (isMismatch) return { sentence, steps, ...LIKELY_CAUSES.previousTerm };
  if (index > matchedThrough) return { sentence, steps, ...LIKELY_CAUSES.beyondAppend };
  return { sentence, steps, ...causeOf(index, timeline).cause };
}
