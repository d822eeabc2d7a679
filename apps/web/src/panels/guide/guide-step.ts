/**
 * Chooses what the guide says: a put, a crash, a partition, a write without a majority, its fate and
 * the lessons. The guide stores no progress. It reads the run, so it holds in any order and at any speed.
 */
import { richText, strong, type RequestLine, type TextSpan } from "@raftarium/narration";
import {
  canElectLeader,
  committedProposalOf,
  customMachineOf,
  isAttached,
  isDueForResend,
  isFromWebUi,
  isMajority,
  isParticipating,
  leaderOf,
  majorityOf,
  nodeById,
  proposalsOf,
  reachesMajority,
  votersOf,
  type ClusterView,
  type Outage,
  type ProposalView,
} from "@raftarium/observer";
import { resetAllActions } from "../../commands/reset-faults.ts";

type Text = readonly TextSpan[];

export interface GuideStep {
  readonly text: Text;
  /** True for the last step, which the link to the lessons follows. */
  readonly isLast?: boolean;
}

const press = (name: string): Text => richText`Press ${strong(name)}`;
const hasCutLink = ({ links }: ClusterView): boolean => [...links.values()].some(({ cut }) => cut);

function quote({ subject }: RequestLine): TextSpan & { readonly code: true } {
  return { text: subject, term: null, code: true };
}

function lastProposalOf(view: ClusterView, { id }: RequestLine): ProposalView | undefined {
  const request = view.requests.get(id);
  return request && proposalsOf(request).at(-1);
}

/** Says what to watch, or how to let time run first. */
function watch(view: ClusterView, subject: string): Text {
  return view.frozen ? richText`${press("Unfreeze")}.` : richText`Watch ${subject}.`;
}

/** Offers Heal all, unless it is disabled because the nodes are already on their way back. */
function heal(view: ClusterView, purpose: string): Text {
  if (resetAllActions(view).length === 0) return watch(view, "the nodes");
  return richText`${press("Heal all")} ${purpose}.`;
}

/** Returns true if the cluster has no cut, and would keep a majority without its leader. */
function canLoseLeader(view: ClusterView): boolean {
  const voters = votersOf(view);
  const running = voters.filter((nodeId) => isParticipating(nodeById(view, nodeId)));
  return !hasCutLink(view) && isMajority(running.slice(1), voters);
}

function introduce(view: ClusterView): Text {
  const purpose =
    votersOf(view).length < 3
      ? "Raft keeps the same data on several servers, or nodes, and needs three to survive a failure."
      : "These servers, or nodes, keep the same data, even if some of them fail.";
  return customMachineOf(view)
    ? richText`${purpose} Type a command, and press ${strong("Propose")}.`
    : richText`${purpose} ${press("Put")} to store a value.`;
}

function explainCommit(view: ClusterView, write: RequestLine): Text {
  const request = view.requests.get(write.id);
  const voters = (request && committedProposalOf(request)?.commit?.voters) ?? [];
  const size = voters.length < 2 ? "" : `, at least ${majorityOf(voters)} of ${voters.length},`;
  return richText`The leader copied ${quote(write)} to a majority${size || ","} so it is committed.`;
}

function explainElection(view: ClusterView): Text {
  if (!canElectLeader(view))
    return richText`No node can win the votes of a majority, so nothing can be committed. ${heal(view, "to continue")}`;
  return richText`There is no leader. When a node's timer runs out, it asks for votes, and needs a majority to lead. ${watch(view, "the rings, which are the timers")}`;
}

/** Follows a write that has no outcome yet. Returns null if nothing more will be learned about it. */
function followOpenWrite(view: ClusterView, write: RequestLine): Text | null {
  const proposal = lastProposalOf(view, write);
  const isReplaced = isDueForResend(view.requests.get(write.id));
  if (proposal === undefined || (proposal.fate !== undefined && !isReplaced)) return null;
  const { leaderId, term } = proposal;
  const [author, leader] = [nodeById(view, leaderId), leaderOf(view)];
  const isStranded = author === undefined || !reachesMajority(view, author);
  if (isReplaced) {
    const next = isStranded
      ? heal(view, "to see it overwritten")
      : watch(view, `node ${leaderId}'s log`);
    return richText`A majority has elected a new leader, which never got ${quote(write)}. ${next}`;
  }
  if (!isStranded && leader?.term === term)
    return richText`The leader can commit ${quote(write)} once a majority has stored it. ${watch(view, "the messages")}`;
  if (!isStranded) return null;
  const hasRival = view.nodes.some((node) => reachesMajority(view, node));
  const next = hasRival ? watch(view, "the other nodes") : heal(view, "to see its fate");
  return richText`Node ${leaderId} accepted ${quote(write)}, but cannot commit it without a majority. ${next}`;
}

/** Time stops first, because a cut-off leader is replaced before most people have sent it a write. */
function invitePartition(view: ClusterView, purpose: string): Text {
  if (!canLoseLeader(view)) return heal(view, purpose);
  if (view.frozen) return richText`${press("Partition")} to cut off the leader.`;
  return richText`To see a write get lost, first press ${strong("Freeze")}.`;
}

/** Leads from a committed write through a crash to a partition, while a leader has a majority. */
function inviteFault(
  view: ClusterView,
  committed: RequestLine,
  requests: readonly RequestLine[],
  outages: readonly Outage[],
): Text {
  const { nodeId, term } = leaderOf(view)!;
  const cut = outages.findLast(({ cause }) => cause.kind === "cut-off" || cause.kind === "links");
  if (cut !== undefined) {
    const next = invitePartition(view, "to try again");
    const proposal = lastProposalOf(view, committed);
    if (!hasCutLink(view) && committed.atUs < cut.start.atUs)
      return richText`All nodes are connected again. ${next}`;
    if (!hasCutLink(view) || term === cut.term)
      return richText`${explainCommit(view, committed)} ${next}`;
    if (proposal !== undefined && proposal.term > cut.term)
      return richText`${quote(committed)} reached the new leader, node ${proposal.leaderId}, which had a majority and committed it. ${next}`;
    return richText`The majority has already elected node ${nodeId}, so a write would now be committed. ${next}`;
  }
  const crash = outages.findLast(
    ({ cause, leaderId }) => cause.kind === "crashed" && cause.nodeId === leaderId,
  );
  const hasSurvivor = requests.some(
    ({ outcome, atUs }) =>
      outcome === "committed" && crash !== undefined && atUs < crash.start.atUs,
  );
  if (crash === undefined || !hasSurvivor) {
    const next = canLoseLeader(view)
      ? richText`Will it survive a failure? ${press("Crash the leader")}.`
      : heal(view, "to continue");
    return richText`${explainCommit(view, committed)} ${next}`;
  }
  const next = invitePartition(view, "to continue");
  if (committed.atUs > crash.start.atUs) return richText`${explainCommit(view, committed)} ${next}`;
  const read = requests.find(({ write, atUs }) => !write && atUs > crash.start.atUs);
  // Only the author of a state machine knows which query would show the command's effect.
  if (read?.outcome === "read" || customMachineOf(view))
    return richText`${quote(committed)} survived: the majority that stored it overlaps the one that voted. ${next}`;
  const get = read?.outcome === "waiting" ? watch(view, "the read") : richText`${press("Get")}.`;
  return richText`A majority elected node ${nodeId}. Each election begins a numbered term. Did ${quote(committed)} survive? ${get}`;
}

/**
 * @param allRequests the lines of all requests, newest first.
 * @param outages the outages so far, oldest first.
 */
export function guideStepOf(
  view: ClusterView,
  allRequests: readonly RequestLine[],
  outages: readonly Outage[],
): GuideStep {
  const requests = allRequests.filter(({ id }) => isFromWebUi({ requestId: id }));
  const writes = requests.filter(({ write }) => write);
  const committed = writes.find(({ outcome }) => outcome === "committed");
  // Attached nodes may be in production, or have no agent that could inject a fault.
  if (view.nodes.some(isAttached)) {
    if (committed === undefined) return { text: introduce(view) };
    return { text: explainCommit(view, committed), isLast: true };
  }
  const lost = writes.find(({ outcome }) => outcome === "overwritten");
  if (lost !== undefined) {
    const loss = richText`${quote(lost)} is lost: its leader had no majority, so it was overwritten.`;
    const text = committed
      ? richText`${loss} ${quote(committed)} was committed, so it survived.`
      : loss;
    return { text, isLast: true };
  }
  const [latest] = writes;
  const isOpen = latest?.outcome === "waiting" || latest?.outcome === "unknown";
  const open = isOpen ? followOpenWrite(view, latest) : null;
  if (open !== null) return { text: open };
  const leader = leaderOf(view);
  if (writes.length === 0 && outages.length === 0) return { text: introduce(view) };
  if (leader === undefined) return { text: explainElection(view) };
  if (!reachesMajority(view, leader)) {
    const next = press(customMachineOf(view) ? "Propose" : "Put");
    return {
      text: richText`Node ${leader.nodeId} still leads, but reaches no majority. ${next} now: can it commit the write?`,
    };
  }
  if (committed === undefined) return { text: introduce(view) };
  if (votersOf(view).length < 3)
    return {
      text: richText`${explainCommit(view, committed)} It takes three nodes to survive a failure. ${press("Add node")}.`,
    };
  return { text: inviteFault(view, committed, requests, outages) };
}
