/** Explains violations in which a committed entry is missing from a log or differs in it. */
import type { ViolationFacts } from "@raftarium/checker";
import type { NodeId } from "@raftarium/raft";
import { capitalised, plainTerm, say } from "@raftarium/words";
import type { Step } from "../run.ts";
import { isUpToDate, type Chronicle, type Commit, type Cut, type Grant } from "./chronicle.ts";
import { CAUSES, type Cause, type Explained } from "./explained.ts";
import { endWords, type Naming } from "./phrases.ts";

type FactsOf<Kind extends ViolationFacts["kind"]> = Extract<ViolationFacts, { kind: Kind }>;

export function commitStep(commit: Commit, naming: Naming): Step {
  const { atUs, nodeId, index, inTerm, holders, messageId } = commit;
  const have =
    holders.length === 0
      ? "."
      : `: ${naming.nodes(holders)} ${holders.length === 1 ? "has" : "have"} it.`;
  const words = say`${naming.Node(nodeId)} commits index ${index} in ${plainTerm(inTerm)}${have}`;
  return { atUs, nodeId, words, ...(messageId !== null && { messageId }) };
}

/**
 * Finds a vote that was granted although the voter's log was more up to date than the candidate's.
 */
function wrongGrant(grants: readonly Grant[], chronicle: Chronicle): Grant | undefined {
  return grants.find(({ candidateId, ofTerm, end }) => {
    const asked = chronicle.candidacyOf(candidateId, ofTerm);
    const isKnown = asked !== undefined && (end.term > 0 || end.index === 0);
    return isKnown && !isUpToDate(asked, end);
  });
}

function grantStep(grant: Grant, isWrong: boolean, naming: Naming): Step {
  const { atUs, nodeId, messageId, end, candidateId } = grant;
  const own = isWrong ? say`, although its own log ${endWords(end)}` : "";
  const words = say`${naming.Node(nodeId)} votes for ${naming.node(candidateId)}${own}.`;
  return { atUs, nodeId, words, messageId };
}

/**
 * Returns the steps by which the leader of a term was elected, and the invalid votes among them.
 */
export function electionSteps(
  leaderId: NodeId,
  ofTerm: number,
  chronicle: Chronicle,
  naming: Naming,
): { readonly steps: readonly Step[]; readonly wrong: readonly Grant[] } {
  const asked = chronicle.candidacyOf(leaderId, ofTerm);
  const grants = chronicle.grants.filter(
    (grant) => grant.candidateId === leaderId && grant.ofTerm === ofTerm,
  );
  const wrong = grants.filter((grant) => wrongGrant([grant], chronicle) !== undefined);
  const steps = grants.map((grant) => grantStep(grant, wrong.includes(grant), naming));
  if (asked === undefined) return { steps, wrong };
  const name = naming.Node(leaderId);
  const words = say`${name} requests votes in ${plainTerm(ofTerm)}. Its log ${endWords(asked)}.`;
  // Link the step to a request that was granted, preferring one that should have been rejected.
  const [messageId] = [...wrong, ...grants].flatMap(
    ({ nodeId }) => asked.messageIds.get(nodeId) ?? [],
  );
  const first = { atUs: asked.atUs, nodeId: leaderId, words };
  return { steps: [messageId === undefined ? first : { ...first, messageId }, ...steps], wrong };
}

/** Returns true if an AppendEntries truncated a log although none of its entries conflicted. */
function isNeedless({ fromIndex, by }: Cut): boolean {
  if (by === null) return false;
  const { prevLogIndex, prevLogTerm, entryCount } = by.message;
  const agrees = by.previousTerm === 0 || by.previousTerm === prevLogTerm;
  return agrees && fromIndex > prevLogIndex + entryCount;
}

function cutStep({ atUs, nodeId, fromIndex, throughIndex, by }: Cut, naming: Naming): Step {
  const what =
    fromIndex === throughIndex ? `index ${fromIndex}` : `indexes ${fromIndex} to ${throughIndex}`;
  const why = by === null ? "" : ` after a message from ${naming.node(by.sourceId)}`;
  const words = say`${naming.Node(nodeId)} deletes ${what}${why}.`;
  return { atUs, nodeId, words, ...(by !== null && { messageId: by.messageId }) };
}

/** Determines the likely reason why an entry that was reported as committed was lost. */
function causeOf(index: number, chronicle: Chronicle): { cause: Cause; steps: readonly Cut[] } {
  const commit = chronicle.commitOf(index);
  const all = chronicle.cuts.filter(
    ({ fromIndex, throughIndex }) => fromIndex <= index && throughIndex >= index,
  );
  const needless = all.filter(isNeedless);
  if (needless.length > 0) return { cause: CAUSES.cutByOldAppend, steps: needless.slice(0, 2) };
  if (commit === null || commit.entryTerm === 0) return { cause: CAUSES.unknown, steps: [] };
  const cuts = all.filter(({ atUs }) => atUs >= commit.atUs);
  if (commit.entryTerm < commit.inTerm) return { cause: CAUSES.earlierTerm, steps: [] };
  const isMajority = commit.holders.length * 2 > chronicle.nodeCount;
  if (!isMajority) return { cause: CAUSES.majority, steps: [] };
  const restarted = chronicle.starts.filter(({ atUs }) => atUs > commit.atUs);
  if (restarted.length > 0) return { cause: CAUSES.stableStorage, steps: cuts.slice(0, 2) };
  return { cause: CAUSES.unknown, steps: cuts.slice(0, 2) };
}

export function explainMissing(
  leaderId: NodeId,
  facts: FactsOf<"committed-missing">,
  chronicle: Chronicle,
  naming: Naming,
): Explained {
  const { index, leaderTerm, committedIn, foundTerm, committedTerm } = facts;
  const { steps, wrong } = electionSteps(leaderId, leaderTerm, chronicle, naming);
  const commit = chronicle.commitOf(index);
  const found =
    foundTerm === null
      ? say`without index ${index}, which was`
      : say`with an entry of ${plainTerm(foundTerm)} at index ${index}, but an entry of ${plainTerm(committedTerm)} was`;
  const leads = say`${naming.Node(leaderId)} leads ${plainTerm(leaderTerm)} ${found}`;
  const voters = wrong.map(({ nodeId }) => nodeId);
  const although =
    voters.length === 0
      ? ""
      : ` ${capitalised(naming.nodes(voters))} voted for it although ${
          voters.length === 1 ? "its log is" : "their logs are"
        } more up to date.`;
  const other = causeOf(index, chronicle);
  const all = [
    ...(commit === null ? [] : [commitStep(commit, naming)]),
    ...(wrong.length > 0 ? [] : other.steps.map((cut) => cutStep(cut, naming))),
    ...steps,
  ];
  return {
    sentence: say`${leads} committed in ${plainTerm(committedIn)}.${although}`,
    steps: all.toSorted((a, b) => a.atUs - b.atUs),
    ...(wrong.length > 0 ? CAUSES.upToDate : other.cause),
  };
}

/** Explains a node that commits a conflicting or missing entry, or deletes a committed one. */
export function explainCommitted(
  nodeId: NodeId,
  facts: FactsOf<"committed-differs" | "committed-beyond-log" | "committed-cut">,
  chronicle: Chronicle,
  naming: Naming,
): Explained {
  const name = naming.Node(nodeId);
  const last = chronicle.appendOf(nodeId);
  const lastSteps: Step[] = [];
  if (last !== null) {
    const { prevLogIndex, entryCount, leaderCommit } = last.message;
    const brings =
      entryCount === 0
        ? "no entries"
        : `${entryCount} ${entryCount === 1 ? "entry" : "entries"} after index ${prevLogIndex}`;
    const words = say`${naming.Node(last.sourceId)} sends ${naming.node(nodeId)} ${brings}, with leaderCommit ${leaderCommit}.`;
    lastSteps.push({ atUs: last.atUs, nodeId: last.sourceId, words, messageId: last.messageId });
  }
  const shownThrough =
    last === null ? Infinity : last.message.prevLogIndex + last.message.entryCount;
  if (facts.kind === "committed-cut") {
    const { fromIndex, commitIndex } = facts;
    const cut = chronicle.cuts.findLast((other) => other.nodeId === nodeId);
    const isNeedlessCut = cut !== undefined && isNeedless(cut);
    const sentence = say`${name} truncates its log from index ${fromIndex}, although its commit index is ${commitIndex}.`;
    const cause = isNeedlessCut ? CAUSES.cutByOldAppend : causeOf(fromIndex, chronicle).cause;
    return { sentence, steps: lastSteps, ...cause };
  }
  if (facts.kind === "committed-beyond-log") {
    const { index, lastIndex } = facts;
    const sentence = say`${name} commits index ${index}, but its log ends at index ${lastIndex}.`;
    return { sentence, steps: lastSteps, ...CAUSES.beyondAppend };
  }
  const { index, committedTerm, foundTerm } = facts;
  const commit = chronicle.commitOf(index);
  const steps = [...(commit === null ? [] : [commitStep(commit, naming)]), ...lastSteps];
  const sentence = say`${name} commits an entry of ${plainTerm(foundTerm)} at index ${index}, where an entry of ${plainTerm(committedTerm)} is already committed.`;
  const isMismatch =
    last !== null && last.previousTerm > 0 && last.previousTerm !== last.message.prevLogTerm;
  if (isMismatch) return { sentence, steps, ...CAUSES.previousTerm };
  if (index > shownThrough) return { sentence, steps, ...CAUSES.beyondAppend };
  return { sentence, steps, ...causeOf(index, chronicle).cause };
}
