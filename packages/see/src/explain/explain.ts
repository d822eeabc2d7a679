/**
 * Explains an invariant violation: what happened, which messages led to it, and the usual cause.
 */
import type { Violation } from "@raftarium/checker";
import type { NodeId } from "@raftarium/raft";
import { capitalized, plainTerm, richText } from "@raftarium/narration";
import type { EventTranslator } from "../event-translator.ts";
import type { FindingStep } from "../run.ts";
import type { RunTimeline } from "./timeline.ts";
import { electionSteps, explainCommittedEntryConflict, explainMissingEntry } from "./commits.ts";
import { LIKELY_CAUSES, type ViolationExplanation } from "./causes.ts";
import type { NodeFormatter } from "./format.ts";

type PrintedLogs = Pick<EventTranslator, "firstCopies" | "logOf">;

export function explainViolation(
  { facts, explanation, nodeIds }: Violation,
  timeline: RunTimeline,
  naming: NodeFormatter,
  logs: PrintedLogs,
): ViolationExplanation {
  const nodeId = nodeIds.at(-1) ?? 0;
  const name = naming.Node(nodeId);
  switch (facts?.kind) {
    case "committed-missing":
      return explainMissingEntry(nodeId, facts, timeline, naming);
    case "committed-differs":
    case "committed-beyond-log":
    case "committed-cut":
      return explainCommittedEntryConflict(nodeId, facts, timeline, naming);
    case "two-leaders":
      return twoLeaders(nodeId, facts.otherId, facts.term, timeline, naming);
    case "two-pasts":
    case "two-entries":
      return differentLogs(nodeId, facts, timeline, naming, logs);
    case "own-log-cut": {
      const { term, fromIndex } = facts;
      const sentence = richText`${name} truncates its own log from index ${fromIndex} while it leads ${plainTerm(term)}.`;
      const steps = timeline.appendOf(nodeId) === null ? [] : lastMessage(nodeId, timeline, naming);
      return { sentence, steps, ...LIKELY_CAUSES.ownLog };
    }
    case "term-back": {
      const sentence = richText`${name} goes back from ${plainTerm(facts.from)} to ${plainTerm(facts.to)}.`;
      return {
        sentence,
        steps: lastMessage(nodeId, timeline, naming),
        ...LIKELY_CAUSES.termOnlyRises,
      };
    }
    case "commit-back": {
      const sentence = richText`${name} goes back from commit index ${facts.from} to ${facts.to}.`;
      // Handlers run concurrently, so the last request to arrive need not be the one responsible.
      const [snapshot, append] = [
        timeline.lastSnapshot.get(nodeId),
        timeline.lastAppend.get(nodeId),
      ];
      const isLaterAppend =
        append?.message.leaderCommit === facts.to && append.atUs > (snapshot?.atUs ?? 0);
      if (snapshot?.message.prevLogIndex === facts.to && !isLaterAppend) {
        const { atUs, sourceId, messageId } = snapshot;
        const words = richText`${name} receives InstallSnapshot with last included index ${facts.to} from ${naming.node(sourceId)}.`;
        return {
          sentence,
          steps: [{ atUs, nodeId, words, messageId }],
          ...LIKELY_CAUSES.outdatedSnapshot,
        };
      }
      return {
        sentence,
        steps: lastMessage(nodeId, timeline, naming),
        ...LIKELY_CAUSES.commitOnlyRises,
      };
    }
    // The rules in `../rules` report votes and restarts.
    case "two-votes":
    case "forgot-term":
    case "forgot-vote":
    case "forgot-entries":
    case "hole":
    case undefined:
      return {
        sentence: richText`${capitalized(explanation)}.`,
        steps: [],
        ...LIKELY_CAUSES.unknown,
      };
  }
}

function lastMessage(
  nodeId: NodeId,
  timeline: RunTimeline,
  naming: NodeFormatter,
): readonly FindingStep[] {
  const last = timeline.lastAppend.get(nodeId);
  if (last === undefined) return [];
  const { atUs, sourceId, message, messageId } = last;
  const from = naming.node(sourceId);
  const words = richText`${naming.Node(nodeId)} receives AppendEntries for ${plainTerm(message.term)} from ${from}.`;
  return [{ atUs, nodeId, words, messageId }];
}

function twoLeaders(
  nodeId: NodeId,
  otherId: NodeId,
  electionTerm: number,
  timeline: RunTimeline,
  naming: NodeFormatter,
): ViolationExplanation {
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
    sentence: richText`${capitalized(naming.nodes([otherId, nodeId]))} both lead ${plainTerm(electionTerm)}.${both}`,
    steps: elections.flatMap(({ steps }) => steps).toSorted((a, b) => a.atUs - b.atUs),
    ...(doubleVote === undefined ? LIKELY_CAUSES.voteCount : LIKELY_CAUSES.votedFor),
  };
}

function differentLogs(
  nodeId: NodeId,
  facts: {
    readonly kind: "two-pasts" | "two-entries";
    readonly index: number;
    readonly term: number;
  },
  timeline: RunTimeline,
  naming: NodeFormatter,
  logs: PrintedLogs,
): ViolationExplanation {
  const { index, term, kind } = facts;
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
  const entry = logs.logOf(nodeId)?.entryAt(index);
  const first = logs.firstCopies.get(index, term);
  const commands =
    entry === undefined || first === undefined || entry === first.entry
      ? `a different command at index ${index} than another node`
      : `${entry.description || "no command"} at index ${index}, where ${naming.node(first.nodeId)} stored ${first.entry.description || "no command"}`;
  const description = {
    "two-pasts": `${name} has the same entry at index ${index} as another node, but the preceding entries differ.`,
    "two-entries": `${name} has ${commands}, although the terms match.`,
  }[kind];
  return {
    sentence: richText`${description}`,
    steps,
    ...(kind === "two-entries" ? LIKELY_CAUSES.ownLog : LIKELY_CAUSES.previousTerm),
  };
}
