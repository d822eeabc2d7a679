/**
 * Chooses what the guide says: a put, a crash, a partition, a write without a majority, its fate and
 * the lessons. The guide stores no progress. It reads the run, so it holds in any order and at any speed.
 */
import {
  formatSubject,
  reportedAccountOf,
  richText,
  strong,
  type RequestLine,
  type StoryLine,
  type TextSpan,
} from "@raftarium/narration";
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
  type AvailabilityHistory,
  type ClusterView,
  type Outage,
  type ProposalView,
} from "@raftarium/observer";
import { resetAllActions } from "../../commands/reset-faults.ts";
import type { Guidance, Overlap } from "../../state/guide.ts";

type Text = readonly TextSpan[];

export interface GuideStep extends Omit<Guidance, "isLeading"> {
  readonly text: Text;
  /** True for the last step, which the link to the lessons follows. */
  readonly isLast?: boolean;
}

export interface Run {
  readonly view: ClusterView;
  readonly requests: readonly RequestLine[];
  /** The other lines of 'What happened'. */
  readonly events: readonly StoryLine[];
  readonly availability: AvailabilityHistory;
}

/** A request from the client form of any tab. */
interface Request extends RequestLine {
  /** The words that tell this write from the others. */
  readonly name: Text;
  /** The entry that was committed, or else the last one that was appended. */
  readonly proposal: ProposalView | undefined;
}

/** The style sheet cuts off a quoted write after this many characters. */
const QUOTE_LENGTH_MAX = 16;

/** Returns the requests of the client form, newest first, in the same words and order in every tab. */
function listRequests({ view, requests }: Run): readonly Request[] {
  const reportedIds = [...view.requests.keys()];
  const all = requests
    .filter(({ id }) => isFromWebUi({ requestId: id }))
    .map((line) => {
      const reported = view.requests.get(line.id);
      return {
        ...line,
        subject: reported ? reportedAccountOf(reported).text : line.subject,
        startedAtUs: reported?.startedAtUs ?? line.atUs,
        position: reportedIds.indexOf(line.id),
        proposal: reported && (committedProposalOf(reported) ?? proposalsOf(reported).at(-1)),
      };
    })
    .toSorted((a, b) => b.startedAtUs - a.startedAtUs || b.position - a.position);
  const lookalikes = Map.groupBy(all, ({ subject }) => subject.slice(0, QUOTE_LENGTH_MAX));
  return all.map((request) => {
    const { subject, proposal } = request;
    const quote = { text: subject, term: null, code: true };
    const isUnique = lookalikes.get(subject.slice(0, QUOTE_LENGTH_MAX))!.length === 1;
    const name = isUnique || !proposal ? [quote] : richText`${quote} (entry ${proposal.index})`;
    return { ...request, name };
  });
}

const hasCutLink = ({ links }: ClusterView): boolean => [...links.values()].some(({ cut }) => cut);
const isCut = ({ cause }: Outage): boolean => cause.kind === "cut-off" || cause.kind === "links";

function press(button: string, rest = "."): GuideStep {
  return { text: richText`Press ${strong(button)}${rest}`, button };
}

/** Puts an explanation before what to do next. */
function say(explanation: Text, next: GuideStep): GuideStep {
  return { ...next, text: richText`${explanation} ${next.text}` };
}

/** Says what to watch, or how to let time run first. */
function watch(view: ClusterView, subject: string): GuideStep {
  return view.frozen ? press("Unfreeze") : { text: richText`Watch ${subject}.` };
}

/** Offers Heal all, unless it is disabled because the nodes are already on their way back. */
function heal(view: ClusterView, purpose: string): GuideStep {
  if (resetAllActions(view).length === 0) return watch(view, "the nodes");
  return press("Heal all", ` ${purpose}.`);
}

/** Returns true if the cluster has no cut, and would keep a majority without its leader. */
function canLoseLeader(view: ClusterView): boolean {
  const voters = votersOf(view);
  const running = voters.filter((nodeId) => isParticipating(nodeById(view, nodeId)));
  return !hasCutLink(view) && isMajority(running.slice(1), voters);
}

/** Asks for the first write, or for another one if it has failed. */
function inviteWrite(view: ClusterView, latest: Request | undefined): GuideStep {
  const next = customMachineOf(view)
    ? { text: richText`Type a command, and press ${strong("Propose")}.`, button: "Propose" }
    : press("Put", " to store a value.");
  if (latest?.outcome === "failed")
    return say(richText`${latest.name} failed, so it changed nothing.`, next);
  const purpose =
    votersOf(view).length < 3
      ? richText`Raft keeps the same data on several servers, or nodes, and needs three to survive a failure.`
      : richText`These servers, or nodes, use Raft to keep the same data, even if some fail.`;
  return say(purpose, next);
}

function explainCommit({ name, proposal }: Request): Text {
  const voters = proposal?.commit?.voters ?? [];
  const size = voters.length < 2 ? "" : `, at least ${majorityOf(voters)} of ${voters.length}`;
  return richText`The leader copied ${name} to a majority${size}, so it is committed: Raft promises to keep it.`;
}

function explainElection(view: ClusterView): GuideStep {
  if (!canElectLeader(view)) {
    const problem = richText`No node can win the votes of a majority, so nothing can be committed.`;
    return say(problem, heal(view, "to continue"));
  }
  return say(
    richText`There is no leader. When a node's timer runs out, it asks for votes, and needs a majority to lead.`,
    watch(view, "the rings, which are the timers"),
  );
}

/** Ends the guide. A write that was committed after the lost one has survived nothing. */
function explainLoss(lost: Request, writes: readonly Request[]): Text {
  const { index = 0, term = 0 } = lost.proposal ?? {};
  const survivor = writes.find(
    ({ outcome, proposal }) =>
      outcome === "committed" && proposal && proposal.index < index && proposal.term <= term,
  );
  const loss = richText`${lost.name} is lost, but Raft broke no promise: nobody was told that it had succeeded.`;
  return survivor ? richText`${survivor.name} was committed, so it survived. ${loss}` : loss;
}

/** Follows a write that has no outcome yet. Returns null if nothing more will be learned about it. */
function followOpenWrite(view: ClusterView, { id, name, proposal }: Request): GuideStep | null {
  const isReplaced = isDueForResend(view.requests.get(id));
  if (proposal === undefined || (proposal.fate !== undefined && !isReplaced)) return null;
  const { leaderId, term } = proposal;
  const [author, leader] = [nodeById(view, leaderId), leaderOf(view)];
  const isStranded = author === undefined || !reachesMajority(view, author);
  if (isReplaced) {
    return say(
      richText`A majority has elected a new leader, which never got ${name}.`,
      isStranded ? heal(view, "to see it overwritten") : watch(view, `node ${leaderId}'s log`),
    );
  }
  if (!isStranded && leader?.term === term) {
    const condition = richText`The leader can commit ${name} once a majority has stored it.`;
    return say(condition, watch(view, "the messages"));
  }
  if (!isStranded) return null;
  const hasRival = view.nodes.some((node) => reachesMajority(view, node));
  return say(
    richText`Node ${leaderId} accepted ${name}, but cannot commit it without a majority.`,
    hasRival ? watch(view, "the other nodes") : heal(view, "to see its fate"),
  );
}

/** Time stops first, because a cut-off leader is replaced before most people have sent it a write. */
function invitePartition(view: ClusterView, purpose: string): GuideStep {
  if (!canLoseLeader(view)) return heal(view, purpose);
  if (view.frozen) return { ...press("Partition", " to cut off the leader."), ownsFreeze: true };
  const text = richText`To see a write get lost, press ${strong("Freeze")}, which gives you time to act.`;
  return { text, button: "Freeze", ownsFreeze: true };
}

/** Returns the write's majority and that of the leader's election, if the run shows both. */
function findOverlap({ view, events }: Run, { proposal }: Request): Overlap | undefined {
  const { nodeId: leaderId, term } = leaderOf(view)!;
  const votes = events.find(({ victory }) => victory?.term === term)?.victory?.votes;
  const commit = proposal?.commit;
  if (votes === undefined || commit === undefined || commit.term >= term) return undefined;
  const storedBy = commit.acknowledgedBy.toSorted((a, b) => a - b);
  return { storedBy, electedBy: votes.toSorted((a, b) => a - b), leaderId };
}

function explainSurvival(run: Run, write: Request, next: GuideStep): GuideStep {
  const overlap = findOverlap(run, write);
  const shared = overlap?.storedBy.filter((nodeId) => overlap.electedBy.includes(nodeId)) ?? [];
  const survival = richText`${write.name} survived, because majorities overlap.`;
  // After a membership change, the two may be majorities of different voters.
  if (shared.length === 0)
    return say(richText`${survival} A node that stored it votes only for one that has it.`, next);
  const verbs = shared.length === 1 ? "is in both, and votes" : "are in both, and vote";
  const reason = `${formatSubject(shared)} ${verbs} only for a node that has it.`;
  return { ...say(richText`${survival} ${reason}`, next), overlap };
}

/** Leads from a committed write through a crash to a partition, while a leader has a majority. */
function inviteFault(run: Run, committed: Request, requests: readonly Request[]): GuideStep {
  const { view, availability } = run;
  const { name, proposal } = committed;
  const { nodeId, term } = leaderOf(view)!;
  const cut = availability.outages.findLast(isCut);
  if (cut !== undefined) {
    const next = invitePartition(view, "to try again");
    if (!hasCutLink(view) && committed.atUs < cut.start.atUs)
      return say(richText`All nodes are connected again.`, next);
    if (!hasCutLink(view) || term === cut.term) return say(explainCommit(committed), next);
    const reason =
      proposal !== undefined && proposal.term > cut.term
        ? richText`${name} reached the new leader, node ${proposal.leaderId}, which had a majority and committed it.`
        : richText`The majority has already elected node ${nodeId}, so a write would now be committed.`;
    return say(reason, next);
  }
  const crash = availability.outages.findLast(
    ({ cause, leaderId }) => cause.kind === "crashed" && cause.nodeId === leaderId,
  );
  const hasSurvivor = requests.some(
    ({ outcome, atUs }) =>
      outcome === "committed" && crash !== undefined && atUs < crash.start.atUs,
  );
  if (crash === undefined || !hasSurvivor) {
    const next = canLoseLeader(view)
      ? press("Crash the leader", " to test that.")
      : heal(view, "to continue");
    return say(explainCommit(committed), next);
  }
  const next = invitePartition(view, "to continue");
  if (committed.atUs > crash.start.atUs) return say(explainCommit(committed), next);
  const read = requests.find(({ write, atUs }) => !write && atUs > crash.start.atUs);
  // Only the author of a state machine knows which query would show the command's effect.
  if (read?.outcome === "read" || customMachineOf(view))
    return explainSurvival(run, committed, next);
  return say(
    richText`A majority elected node ${nodeId}. Each election begins a numbered term. Did ${name} survive?`,
    read?.outcome === "waiting" ? watch(view, "the read") : press("Get"),
  );
}

function chooseStep(run: Run): GuideStep {
  const { view, availability } = run;
  const requests = listRequests(run);
  const writes = requests.filter(({ write }) => write);
  const [latest] = writes;
  const committed = writes.find(({ outcome }) => outcome === "committed");
  // Attached nodes may be in production, or have no agent that could inject a fault.
  if (view.nodes.some(isAttached))
    return committed ? { text: explainCommit(committed), isLast: true } : inviteWrite(view, latest);
  const lost = writes.find(({ outcome }) => outcome === "overwritten");
  if (lost !== undefined) return { text: explainLoss(lost, writes), isLast: true };
  const isOpen = latest?.outcome === "waiting" || latest?.outcome === "unknown";
  const open = isOpen ? followOpenWrite(view, latest) : null;
  if (open !== null) return open;
  const leader = leaderOf(view);
  if (latest === undefined && availability.outages.length === 0) return inviteWrite(view, latest);
  if (leader === undefined) return explainElection(view);
  if (!reachesMajority(view, leader)) {
    return say(
      richText`Node ${leader.nodeId} still leads, but reaches no majority.`,
      press(customMachineOf(view) ? "Propose" : "Put", " now: can it commit the write?"),
    );
  }
  if (committed === undefined) return inviteWrite(view, latest);
  const step =
    votersOf(view).length < 3
      ? say(
          richText`${explainCommit(committed)} It takes three nodes to survive a failure.`,
          press("Add node"),
        )
      : inviteFault(run, committed, requests);
  // The result below the guide is then about another write.
  return latest?.outcome === "failed" ? say(richText`The last write failed.`, step) : step;
}

export function guideStepOf(run: Run): GuideStep {
  const { view, availability } = run;
  const step = chooseStep(run);
  // The guide's freeze follows an outage, and lasts through the partition that it asks for.
  const { outages } = availability;
  const cut = outages.length > 1 ? outages.at(-1)! : undefined;
  const isCutInFreeze =
    view.frozen &&
    cut !== undefined &&
    isCut(cut) &&
    cut.start.clusterMs === availability.instantAt(view.timeUs).clusterMs;
  return isCutInFreeze && step.isLast !== true ? { ...step, ownsFreeze: true } : step;
}
