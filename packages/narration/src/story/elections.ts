/**
 * Gives each election one line, from the first timeout until a node wins or all that campaigned
 * follow a leader again. Split votes and repeated PreVotes belong to the same line. So do
 * the PreVotes that fail under one leader, until a fault or a setting changes.
 */
import {
  diagnoseNode,
  isCampaigning,
  isParticipating,
  isQuorum,
  nodeById,
  reachesMajority,
  diagnoseSplitVote,
  type ClusterView,
  type Observation,
} from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { formatTicks } from "../describe-roles.ts";
import type { ObservationInContext } from "../feed-event.ts";
import { formatDiagnosis } from "../format-diagnosis.ts";
import { capitalized, formatNodes, formatSubject } from "../format.ts";
import { listLateVoters } from "../marks/election.ts";
import { formatRefusals } from "../refusals.ts";
import { richText, strong, strongTerm, type TextSpan } from "../spans.ts";
import { FAULT_KINDS } from "./faults.ts";
import { sentences, type StoryLine } from "./line.ts";

type Change = ObservationInContext<"role-changed">;

/** Why a node began to campaign, briefly and as a step. Both are omitted if it did not report why. */
interface Cause {
  readonly summary?: string;
  readonly step?: string;
}

/** One node's attempt to become the leader. */
interface Campaign {
  readonly cause: Cause;
  readonly wonPreVote: boolean;
  /** The start of the latest round. */
  readonly fromUs: number;
}

/** The failed campaigns that share a line. */
interface Defeats {
  readonly id: string;
  readonly leaderId: NodeId;
  readonly term: Term;
  readonly nodeIds: ReadonlySet<NodeId>;
  readonly count: number;
}

export function victoryTitle(nodeId: NodeId, term: Term): readonly TextSpan[] {
  return richText`${strong(`Node ${nodeId} won `)}${strongTerm(term)}`;
}

export class ElectionLines {
  #count = 0;
  readonly #campaigns = new Map<NodeId, Campaign>();
  /** The nodes that have campaigned in the open election, and whether each follows a leader again. */
  readonly #contenders = new Map<NodeId, boolean>();
  /** The candidates of each term after `#settledTerm`. */
  readonly #candidates = new Map<Term, Set<NodeId>>();
  /** The latest term that had a leader, or in which a victory may have gone unobserved. */
  #settledTerm = 0;
  /** The start of the open election. */
  #fromUs = Infinity;
  /** The number of campaigns that have failed in the open election. */
  #failedCount = 0;
  /** While this is set, an open election has no line, because it will probably fail too. */
  #defeats: Defeats | null = null;

  take(observation: Observation, viewBefore: () => ClusterView): StoryLine | null {
    const hasChanged = this.#defeats !== null && endsDefeats(observation, this.#defeats);
    if (hasChanged) this.#defeats = null;
    const line = this.#takeRole(observation, viewBefore);
    if (line === null && hasChanged && this.#contenders.size > 0)
      return this.#undecided(observation.timeUs);
    return this.#defeats !== null && line?.topic === "campaign" ? null : line;
  }

  #takeRole(
    { nodeId, timeUs, body }: Observation,
    viewBefore: () => ClusterView,
  ): StoryLine | null {
    if (body.kind === "node-view" && this.#candidates.size > 0) {
      // A state that no observed transition led to follows a gap in the observations.
      const { role, term } = nodeById(viewBefore(), nodeId) ?? {};
      if (role !== body.view.role || term !== body.view.term) this.#settle(body.view.term);
    }
    if (body.kind !== "role-changed") return null;
    const view = viewBefore();
    const change = { nodeId, timeUs, body, view, node: nodeById(view, nodeId) };
    if (isCampaigning(body)) return this.#campaigned(change);
    if (body.role !== "leader") return this.#followed(change);
    const hasLed = change.node?.role === "leader" && change.node.term === body.term;
    return hasLed ? null : this.#won(change);
  }

  #campaigned(change: Change): StoryLine | null {
    const { nodeId, timeUs, body, node } = change;
    const before = node && isCampaigning(node) ? this.#campaigns.get(nodeId) : undefined;
    const wonPreVote = body.why?.kind === "would-win";
    const round = wonPreVote ? before : undefined;
    this.#campaigns.set(nodeId, {
      cause: before?.cause ?? causeOf(change),
      wonPreVote,
      fromUs: round?.fromUs ?? timeUs,
    });
    this.#fromUs = Math.min(this.#fromUs, round?.fromUs ?? timeUs);
    if (body.role === "candidate" && body.term > this.#settledTerm)
      this.#candidates.set(body.term, new Set(this.#candidates.get(body.term)).add(nodeId));
    const isNew = !this.#contenders.has(nodeId);
    this.#contenders.set(nodeId, false);
    return isNew || wonPreVote ? this.#undecided(timeUs) : null;
  }

  #undecided(atUs: number): StoryLine {
    const title = defeatTitle(this.#contenders.keys());
    const replay = { kind: "election", fromUs: this.#fromUs } as const;
    return { id: `election ${this.#count}`, topic: "campaign", atUs, title, steps: [], replay };
  }

  #followed({ nodeId, timeUs, body, node }: Change): StoryLine | null {
    this.#campaigns.delete(nodeId);
    if (body.leaderId !== null) this.#settle(body.term);
    if (body.leaderId === null || !this.#contenders.has(nodeId)) return null;
    if (this.#contenders.get(nodeId) === false) this.#failedCount += 1;
    this.#contenders.set(nodeId, true);
    if ([...this.#contenders.values()].includes(false)) return null;
    const election = node?.election;
    const refused =
      election &&
      election.rejected.length > 0 &&
      formatDiagnosis({ kind: "votes-refused", nodeId, ...election }, null);
    const steps = sentences(
      refused,
      `Node ${nodeId} accepted node ${body.leaderId} as the leader of term ${body.term}`,
    );
    const line = this.#undecided(timeUs);
    const id = this.#defeats?.id ?? line.id;
    const nodeIds = new Set([...(this.#defeats?.nodeIds ?? []), ...this.#contenders.keys()]);
    const count = (this.#defeats?.count ?? 0) + this.#failedCount;
    this.#defeats = { id, leaderId: body.leaderId, term: body.term, nodeIds, count };
    const times = count > nodeIds.size ? `, ${count} times` : "";
    const title = richText`${defeatTitle(nodeIds)}${times}`;
    return this.#close(nodeId, { ...line, id, title, steps });
  }

  #won({ nodeId, timeUs, body: { term, why }, node }: Change): StoryLine {
    const { cause, wonPreVote, fromUs = timeUs } = this.#campaigns.get(nodeId) ?? {};
    this.#fromUs = Math.min(this.#fromUs, fromUs);
    this.#campaigns.delete(nodeId);
    const votes = why?.kind === "won" ? why.votes : [];
    const voters = votes.filter((voter) => voter !== nodeId);
    const voted = voters.length > 0 && `${formatSubject(voters)} voted for it`;
    const own = votes.includes(nodeId) ? ", including its own" : "";
    const won = voted && `It won with votes from ${formatNodes(votes.toSorted((a, b) => a - b))}`;
    const isAlone = votes.length === 1 && voters.length === 0;
    const isOnlyVoter = node === undefined || isQuorum([nodeId], node.configuration);
    const refusals = node?.election?.preVote === false ? formatRefusals(node.election) : [];
    const rivals = [...this.#contenders.keys()].filter((other) => other !== nodeId);
    const skipped = this.#formatSkippedTerms(term);
    this.#settle(term);
    return this.#close(nodeId, {
      ...this.#undecided(timeUs),
      title: victoryTitle(nodeId, term),
      summary: sentences(cause?.summary, skipped, won).join(" "),
      ...(won && { victory: { nodeId, term, votes } }),
      steps: sentences(
        cause?.step,
        rivals.length > 0 && `${formatSubject(rivals)} campaigned too`,
        skipped,
        wonPreVote &&
          `A majority granted node ${nodeId} a PreVote, so it requested votes for term ${term}`,
        ...refusals.map(capitalized),
        voted && `${voted}, which gave it ${votes.length} votes${own}`,
        isAlone && `It ${isOnlyVoter ? "needed" : "had"} only its own vote`,
      ),
    });
  }

  #settle(term: Term): void {
    this.#settledTerm = Math.max(this.#settledTerm, term);
    for (const each of this.#candidates.keys()) if (each <= term) this.#candidates.delete(each);
  }

  /** Explains why the winner's term does not directly follow that of the previous leader. */
  #formatSkippedTerms(wonTerm: Term): string | null {
    const [first, last] = [Math.min(...this.#candidates.keys()), wonTerm - 1];
    if (first > last) return null;
    if (first < last) return `Terms ${first} to ${last} had no winner in time`;
    const rivals = [...this.#candidates.get(last)!].toSorted((a, b) => a - b);
    const split = rivals.length > 1 ? `: ${formatNodes(rivals)} split the vote` : "";
    return `Term ${last} had no winner in time${split}`;
  }

  #close(nodeId: NodeId, line: StoryLine): StoryLine {
    const replay = { kind: "election", nodeId, fromUs: this.#fromUs, toUs: line.atUs } as const;
    this.#fromUs = Infinity;
    this.#count += 1;
    this.#failedCount = 0;
    this.#contenders.clear();
    return { ...line, topic: "election", replay };
  }
}

function defeatTitle(nodeIds: Iterable<NodeId>): readonly TextSpan[] {
  return richText`${strong(formatSubject([...nodeIds]))} campaigned without winning`;
}

/** Returns true if the next campaign may have another cause or outcome than the failed ones. */
function endsDefeats({ nodeId, body }: Observation, { leaderId, term, nodeIds }: Defeats): boolean {
  if (body.kind !== "role-changed") return FAULT_KINDS.has(body.kind);
  if (body.why?.kind === "told-to-campaign" && !nodeIds.has(nodeId)) return true;
  return body.term > term || (body.role === "leader") !== (nodeId === leaderId);
}

function causeOf(change: Change): Cause {
  const { nodeId, body, node } = change;
  switch (body.why?.kind) {
    case "heard-no-leader": {
      const leaderId = node?.leaderId ?? null;
      const silence =
        leaderId === null ? "knew no leader" : `stopped hearing from node ${leaderId}`;
      const timeout = formatTicks(change, body.why.ticks);
      return {
        summary: `It ${silence} and timed out`,
        step: `Node ${nodeId} ${silence}, and its election timer ran out after ${timeout}`,
      };
    }
    case "leader-handed-over":
      return {
        summary: "The leader handed over to it",
        step: `The leader handed over to node ${nodeId}`,
      };
    case "told-to-campaign":
      return { summary: "It was made to time out", step: `Node ${nodeId} was made to time out` };
    default:
      return {};
  }
}

/** Adds the voters that the winner did not wait for, because the stage names them too. */
export function withLateVotes(line: StoryLine, view: ClusterView): StoryLine {
  if (line.victory === undefined) return line;
  const { nodeId, term, votes } = line.victory;
  const late = listLateVoters(nodeById(view, nodeId), term).filter(
    (voter) => !votes.includes(voter),
  );
  if (late.length === 0) return line;
  const step = `${formatSubject(late)} voted for it too.`;
  return { ...line, summary: `${line.summary} ${step}`, steps: [...line.steps, step] };
}

/** Rewrites the line of an open election to say who campaigns in this view, and what it lacks. */
export function withCampaignState(line: StoryLine, view: ClusterView): StoryLine {
  const split = diagnoseSplitVote(view);
  if (split !== null) {
    const words = `${formatSubject(split.candidates)} split the vote in `;
    const note = `No candidate can get ${split.needed} votes. The next election timeout starts a new term.`;
    return { ...line, note, title: [strong(words), strongTerm(split.term)] };
  }
  const all = view.nodes.filter((node) => isParticipating(node) && isCampaigning(node));
  const viable = all.filter((node) => reachesMajority(view, node));
  const term = Math.max(...viable.map((node) => node.term));
  const candidates = viable.filter((node) => node.role === "candidate" && node.term === term);
  const named = [candidates, viable, all].find((nodes) => nodes.length > 0);
  if (named === undefined) return line;
  const nodeIds = named.map(({ nodeId }) => nodeId);
  const [subject, isOne] = [formatSubject(nodeIds), nodeIds.length === 1];
  const diagnosis = diagnoseNode(view, nodeIds[0]!);
  const note = sentences(diagnosis && formatDiagnosis(diagnosis, null)).join("");
  if (named === candidates) {
    const words = `${subject} ${isOne ? "is a candidate" : "are candidates"} for `;
    return { ...line, note, title: [strong(words), strongTerm(term)] };
  }
  const state = named === viable ? "campaigning" : "campaigning without a majority";
  return { ...line, note, title: [strong(`${subject} ${isOne ? "is" : "are"} ${state}`)] };
}
