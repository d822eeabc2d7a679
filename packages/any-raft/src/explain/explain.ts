/**
 * Explains an invariant violation: what happened, which messages led to it, and the usual cause.
 */
import type { Violation } from "@raftarium/checker";
import type { NodeId } from "@raftarium/raft";
import { capitalised, plainTerm, richText } from "@raftarium/narration";
import type { FindingStep } from "../run.ts";
import type { Timeline, GrantedVote } from "./timeline.ts";
import { electionSteps, explainCommitted, explainMissing } from "./commits.ts";
import { CAUSES, type Explanation } from "./causes.ts";
import type { NodeFormatter } from "./format.ts";

export function explainViolation(
  { facts, explanation, nodeIds }: Violation,
  timeline: Timeline,
  naming: NodeFormatter,
): Explanation {
  const nodeId = nodeIds.at(-1) ?? 0;
  const name = naming.Node(nodeId);
  switch (facts?.kind) {
    case "committed-missing":
      return explainMissing(nodeId, facts, timeline, naming);
    case "committed-differs":
    case "committed-beyond-log":
    case "committed-cut":
      return explainCommitted(nodeId, facts, timeline, naming);
    case "two-leaders":
      return twoLeaders(nodeId, facts.otherId, facts.term, timeline, naming);
    case "two-votes":
      return twoVotes(nodeId, facts, timeline, naming);
    case "two-pasts":
    case "two-entries":
    case "hole":
      return differentLogs(nodeId, facts, timeline, naming);
    case "own-log-cut": {
      const { term, fromIndex } = facts;
      const sentence = richText`${name} truncates its own log from index ${fromIndex} while it leads ${plainTerm(term)}.`;
      return { sentence, steps: lastMessage(nodeId, timeline, naming), ...CAUSES.ownLog };
    }
    case "term-back": {
      const sentence = richText`${name} goes back from ${plainTerm(facts.from)} to ${plainTerm(facts.to)}.`;
      return { sentence, steps: lastMessage(nodeId, timeline, naming), ...CAUSES.termOnlyRises };
    }
    case "commit-back": {
      const sentence = richText`${name} goes back from commit index ${facts.from} to ${facts.to}.`;
      return { sentence, steps: lastMessage(nodeId, timeline, naming), ...CAUSES.commitOnlyRises };
    }
    case "forgot-term": {
      const [before, after] = [plainTerm(facts.term), plainTerm(facts.foundTerm)];
      const sentence = richText`${name} was in ${before}, but restarts in ${after}.`;
      return { sentence, steps: [], ...CAUSES.stableStorage };
    }
    case "forgot-vote": {
      const { term, candidateId } = facts;
      const candidate = candidateId === nodeId ? "itself" : naming.node(candidateId);
      const sentence = richText`${name} voted for ${candidate} in ${plainTerm(term)}, but restarts without that vote, so it could vote twice.`;
      const given = timeline.grants.filter(
        (grant) => grant.nodeId === nodeId && grant.ofTerm === term,
      );
      const isOwn = candidateId === nodeId;
      const own = isOwn ? electionSteps(nodeId, term, timeline, naming).steps : [];
      return { sentence, steps: [...own, ...votesFor(given, naming)], ...CAUSES.stableStorage };
    }
    case "forgot-entries": {
      const { index, lastIndex } = facts;
      const sentence = richText`${name} acknowledged index ${index}, but restarts with a log that ends at index ${lastIndex}.`;
      return { sentence, steps: [], ...CAUSES.stableStorage };
    }
    case undefined:
      return { sentence: richText`${capitalised(explanation)}.`, steps: [], ...CAUSES.unknown };
  }
}

function lastMessage(
  nodeId: NodeId,
  timeline: Timeline,
  naming: NodeFormatter,
): readonly FindingStep[] {
  const last = timeline.lastAppend.get(nodeId);
  if (last === undefined) return [];
  const { atUs, sourceId, message, messageId } = last;
  const from = naming.node(sourceId);
  const words = richText`${naming.Node(nodeId)} receives AppendEntries for ${plainTerm(message.term)} from ${from}.`;
  return [{ atUs, nodeId, words, messageId }];
}

function votesFor(grants: readonly GrantedVote[], naming: NodeFormatter): readonly FindingStep[] {
  return grants.map(({ atUs, nodeId, candidateId, ofTerm, messageId }) => {
    const [voter, candidate] = [naming.Node(nodeId), naming.node(candidateId)];
    const words = richText`${voter} votes for ${candidate} in ${plainTerm(ofTerm)}.`;
    return { atUs, nodeId, words, messageId };
  });
}

function twoLeaders(
  nodeId: NodeId,
  otherId: NodeId,
  electionTerm: number,
  timeline: Timeline,
  naming: NodeFormatter,
): Explanation {
  const elections = [otherId, nodeId].map((id) =>
    electionSteps(id, electionTerm, timeline, naming),
  );
  const grants = timeline.grants.filter(({ ofTerm }) => ofTerm === electionTerm);
  const doubleVote = grants.find((grant) =>
    grants.some(
      (other) => other.nodeId === grant.nodeId && other.candidateId !== grant.candidateId,
    ),
  );
  const both = doubleVote === undefined ? "" : ` ${naming.Node(doubleVote.nodeId)} voted for both.`;
  return {
    sentence: richText`${capitalised(naming.nodes([otherId, nodeId]))} both lead ${plainTerm(electionTerm)}.${both}`,
    steps: elections.flatMap(({ steps }) => steps).toSorted((a, b) => a.atUs - b.atUs),
    ...(doubleVote === undefined ? CAUSES.voteCount : CAUSES.votedFor),
  };
}

function twoVotes(
  nodeId: NodeId,
  facts: { readonly term: number; readonly firstId: NodeId; readonly secondId: NodeId | null },
  timeline: Timeline,
  naming: NodeFormatter,
): Explanation {
  const { term: electionTerm, firstId, secondId } = facts;
  const candidate = (id: NodeId): string => (id === nodeId ? "itself" : naming.node(id));
  const then =
    secondId === null
      ? ", then cleared that vote, so it could vote twice."
      : `, then for ${candidate(secondId)}.`;
  const given = timeline.grants.filter(
    (grant) => grant.nodeId === nodeId && grant.ofTerm === electionTerm,
  );
  return {
    sentence: richText`${naming.Node(nodeId)} voted for ${candidate(firstId)} in ${plainTerm(electionTerm)}${then}`,
    steps: votesFor(given, naming),
    ...CAUSES.votedFor,
  };
}

function differentLogs(
  nodeId: NodeId,
  facts: { readonly kind: "two-pasts" | "two-entries" | "hole"; readonly index: number },
  timeline: Timeline,
  naming: NodeFormatter,
): Explanation {
  const { index, kind } = facts;
  const last = timeline.lastAppend.get(nodeId);
  const steps = [...lastMessage(nodeId, timeline, naming)];
  const name = naming.Node(nodeId);
  if (last !== undefined && last.previousTerm > 0) {
    const { prevLogIndex, prevLogTerm } = last.message;
    if (last.previousTerm !== prevLogTerm) {
      const [sent, own] = [plainTerm(prevLogTerm), plainTerm(last.previousTerm)];
      const words = richText`The entries follow index ${prevLogIndex} of ${sent}, but ${naming.node(nodeId)} has an entry of ${own} there and still accepts them.`;
      steps.push({ atUs: last.atUs, nodeId, words });
    }
  }
  const description = {
    "two-pasts": `${name} has the same entry at index ${index} as another node, but the preceding entries differ.`,
    "two-entries": `${name} has a different command at index ${index} than another node, although the terms match.`,
    hole: `${name} appends index ${index} without having the preceding entry.`,
  }[kind];
  return {
    sentence: richText`${description}`,
    steps,
    ...(kind === "two-entries" ? CAUSES.ownLog : CAUSES.previousTerm),
  };
}
