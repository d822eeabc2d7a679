/**
 * Gives each election one line, from the first timeout until a node wins or all that campaigned
 * follow a leader again. Split votes and repeated PreVotes belong to the same line.
 */
import {
  diagnoseNode,
  isCampaigning,
  isParticipating,
  nodeById,
  reachesMajority,
} from "@raftarium/observer";
import type { ClusterView, Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { formatTicks } from "../describe-roles.ts";
import type { ObservationInContext } from "../feed-event.ts";
import { formatDiagnosis } from "../format-diagnosis.ts";
import { formatNodes, formatSubject } from "../format.ts";
import { richText, strong, strongTerm, type TextSpan } from "../spans.ts";
import { sentences, type StoryLine } from "./line.ts";

type Change = ObservationInContext<"role-changed">;

/** Why a node began to campaign, briefly and as a step. Both are omitted if it did not report why. */
interface Cause {
  readonly summary?: string;
  readonly step?: string;
}

/** One node's attempt to become the leader. The times are those of its latest round. */
interface Campaign {
  readonly cause: Cause;
  readonly wonPreVote: boolean;
  readonly momentsUs: readonly number[];
  readonly waitFromUs: number | undefined;
}

export function victoryTitle(nodeId: NodeId, term: Term): readonly TextSpan[] {
  return richText`${strong(`Node ${nodeId} won `)}${strongTerm(term)}`;
}

export class ElectionLines {
  #count = 0;
  readonly #campaigns = new Map<NodeId, Campaign>();
  /** The nodes that have campaigned in the open election, and whether each follows a leader again. */
  readonly #contenders = new Map<NodeId, boolean>();

  take({ nodeId, timeUs, body }: Observation, viewBefore: () => ClusterView): StoryLine | null {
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
      momentsUs: [...(round?.momentsUs ?? []), timeUs],
      waitFromUs: round?.waitFromUs ?? node?.timer?.atUs,
    });
    const isNew = !this.#contenders.has(nodeId);
    this.#contenders.set(nodeId, false);
    return isNew || wonPreVote ? this.#undecided(timeUs) : null;
  }

  #undecided(atUs: number): StoryLine {
    const subject = strong(formatSubject([...this.#contenders.keys()]));
    const title = richText`${subject} campaigned without winning`;
    return { id: `election ${this.#count}`, topic: "campaign", atUs, title, steps: [] };
  }

  #followed({ nodeId, timeUs, body }: Change): StoryLine | null {
    this.#campaigns.delete(nodeId);
    if (body.leaderId === null || !this.#contenders.has(nodeId)) return null;
    this.#contenders.set(nodeId, true);
    if ([...this.#contenders.values()].includes(false)) return null;
    const steps = [
      `Node ${nodeId} accepted node ${body.leaderId} as the leader of term ${body.term}.`,
    ];
    return this.#close({ ...this.#undecided(timeUs), steps, replay: { momentsUs: [timeUs] } });
  }

  #won({ nodeId, timeUs, body: { term, why }, node }: Change): StoryLine {
    const { cause, wonPreVote, momentsUs = [], waitFromUs } = this.#campaigns.get(nodeId) ?? {};
    this.#campaigns.delete(nodeId);
    const votes = why?.kind === "won" ? why.votes : [];
    const voters = votes.filter((voter) => voter !== nodeId);
    const voted = voters.length > 0 && `${formatSubject(voters)} voted for it`;
    const own = votes.includes(nodeId) ? ", including its own" : "";
    const won = voted && `It won with votes from ${formatNodes(votes.toSorted((a, b) => a - b))}`;
    const isAlone = votes.length === 1 && voters.length === 0;
    const refusers = node?.election?.preVote === false ? node.election.rejected : [];
    const rivals = [...this.#contenders.keys()].filter((other) => other !== nodeId);
    return this.#close({
      ...this.#undecided(timeUs),
      title: victoryTitle(nodeId, term),
      summary: sentences(cause?.summary, won).join(" "),
      steps: sentences(
        cause?.step,
        rivals.length > 0 && `${formatSubject(rivals)} campaigned too`,
        wonPreVote &&
          `A majority granted node ${nodeId} a PreVote, so it requested votes for term ${term}`,
        refusers.length > 0 && `${formatSubject(refusers)} refused`,
        voted && `${voted}, which gave it ${votes.length} votes${own}`,
        isAlone && "It needed only its own vote",
      ),
      replay: { momentsUs: [...momentsUs, timeUs], waitFromUs },
    });
  }

  #close(line: StoryLine): StoryLine {
    this.#count += 1;
    this.#contenders.clear();
    return { ...line, topic: "election" };
  }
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

/** Rewrites the line of an open election to say who campaigns in this view, and what it lacks. */
export function withCampaignState(line: StoryLine, view: ClusterView): StoryLine {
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
