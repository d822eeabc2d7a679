/**
 * Decides from the observations of a run whether it has reached a goal, with any sequence of
 * actions.
 */
import { capitalized, formatNodes } from "@raftarium/narration";
import {
  createFold,
  dropOldest,
  entryAt,
  leaderOf,
  nodeById,
  isMajority,
  termAt,
  type ClusterNode,
  type ClusterView,
  type EntryView,
  type KeyWrite,
  type Observation,
} from "@raftarium/observer";
import type { Session } from "@raftarium/sim-cluster";
import { formatLogs } from "../questions/logs.ts";
import { formatWrite, RetryDetector } from "../rules/retries.ts";
import { nodeMark, type StageMark } from "../view/stage-view.ts";
import type { Goal } from "./goals.ts";

interface Finding {
  /** The marks that point out the evidence at the moment when the goal is reached. */
  readonly marks?: readonly StageMark[];
  /** The committed entry that a new leader lacks. */
  readonly lost?: EntryView;
  /** A description of how the goal was reached, with the node ids and indexes of this run. */
  readonly text: string;
}

export interface GoalReached extends Finding {
  /** The virtual time at which the goal was reached. */
  readonly atUs: number;
}

interface Committed {
  readonly entry: EntryView;
  /** The first node that committed the entry, and its term at that time. */
  readonly nodeId: number;
  readonly inTerm: number;
  /** Set once a client has been told that this write succeeded. */
  acknowledged?: KeyWrite;
}

/** The maximum number of entries or reads that the tracker remembers. Bounds memory under load. */
const REMEMBERED_MAX = 1000;

/** A challenge's goal, or either of the two goals that violate linearizability. */
type TrackedGoal = Goal | { readonly kind: "not-linearizable"; readonly isNextElection?: false };

const NOT_LINEARIZABLE = " That violates linearizability.";

/** No goal depends on these observations, which are most of a run. */
const IGNORED_KINDS = new Set<Observation["body"]["kind"]>([
  "message-sent",
  "message-arriving",
  "message-received",
  "message-dropped",
  "timer-changed",
]);

function formatEntry({ kind, term, intent }: EntryView): string {
  const [write] = intent?.writes ?? [];
  return `${write === undefined ? `a ${kind}` : formatWrite(write)} from term ${term}`;
}

/** Copies what a goal compares with the next view. A copy of the whole node would slow grading. */
function pickEarlierFields(node: ClusterNode) {
  const { nodeId, role, votesGranted, entries, rows } = node;
  const { commitIndex, durableIndex, appliedIndex } = node;
  return { nodeId, role, votesGranted, entries, rows, commitIndex, durableIndex, appliedIndex };
}
type EarlierFields = ReturnType<typeof pickEarlierFields>;

export class GoalTracker {
  reached: GoalReached | null = null;
  readonly #goal: TrackedGoal;
  readonly #fromUs: number;
  readonly #fold = createFold();
  readonly #leaders = new Map<number, Pick<ClusterNode, "nodeId" | "votesGranted">>();
  /** Keyed by `index.term`, because a cluster without a rule can commit two entries at one index. */
  readonly #committed = new Map<string, Committed>();
  readonly #firstCommitted = new Map<number, Committed>();
  /** The entries that have been on a majority, as `index.term`, with the nodes that had them. */
  readonly #onMajority = new Map<string, readonly number[]>();
  /** For each pending read, the newest write of its key that was acknowledged before it began. */
  readonly #mustSee = new Map<string, Committed>();
  readonly #retries = new RetryDetector();
  /** The number of elections that were won since the learner took over. */
  #electionCount = 0;

  /** @param fromUs the virtual time at which the learner takes over. Earlier events do not count. */
  constructor(goal: TrackedGoal, fromUs: number) {
    this.#goal = goal;
    this.#fromUs = fromUs;
  }

  /** True once a goal that is limited to the next election can no longer be reached. */
  get isPastLimit(): boolean {
    const { kind, isNextElection } = this.#goal;
    const countMax = kind === "elect" ? 0 : 1;
    return isNextElection === true && this.reached === null && this.#electionCount > countMax;
  }

  /** True if the goal was reached, or describes the present state, whenever that arose. */
  get isMet(): boolean {
    const [goal, view] = [this.#goal, this.#fold.glance()];
    if (goal.kind === "elect" && goal.nodeId === leaderOf(view)?.nodeId) return true;
    return (this.reached ?? this.#findConvergence(view) ?? this.#findLogs(view)) !== null;
  }

  take(observation: Observation): void {
    if (this.reached !== null || this.isPastLimit) return;
    if (IGNORED_KINDS.has(observation.body.kind)) return;
    const found = nodeById(this.#fold.glance(), observation.nodeId);
    const before = found && pickEarlierFields(found);
    this.#fold.apply(observation);
    const finding =
      before === undefined ? null : this.#check(observation, before, this.#fold.glance());
    const { timeUs: atUs } = observation;
    if (finding !== null && atUs >= this.#fromUs) this.reached = { ...finding, atUs };
  }

  #seeks(kind: "stale-read" | "repeat-write"): boolean {
    return this.#goal.kind === kind || this.#goal.kind === "not-linearizable";
  }

  #check(
    { nodeId, timeUs, body }: Observation,
    before: EarlierFields,
    view: ClusterView,
  ): Finding | null {
    const goal = this.#goal;
    const node = nodeById(view, nodeId);
    if (node === undefined) return null;
    switch (body.kind) {
      case "role-changed": {
        if (body.role !== "leader") return null;
        if (timeUs >= this.#fromUs && before.role !== "leader") this.#electionCount += 1;
        if (goal.isNextElection === true && this.#electionCount > 1) return null;
        const other = this.#leaders.get(body.term) ?? before;
        const otherId = other.nodeId;
        this.#leaders.set(body.term, before);
        if (goal.kind === "elect" && goal.nodeId === nodeId)
          return {
            text: `Node ${nodeId} leads term ${body.term}.`,
            marks: [nodeMark(nodeId, "elected", "", "yes")],
          };
        if (goal.kind !== "two-leaders" || otherId === nodeId) return this.#findLoss(view);
        const both = capitalized(formatNodes([otherId, nodeId].toSorted((a, b) => a - b)));
        return {
          text: `${both} were both elected in term ${body.term}, which violates Election Safety.`,
          marks: [other, before].map((each) =>
            nodeMark(
              each.nodeId,
              `elected in term ${body.term}`,
              `by ${formatNodes(each.votesGranted.toSorted((a, b) => a - b))}`,
              "violation",
            ),
          ),
        };
      }
      case "commit-advanced":
        return (
          this.#recordCommits(node, before.commitIndex) ??
          this.#findLoss(view) ??
          this.#findConvergence(view)
        );
      case "durable-advanced":
        if (goal.kind === "overwrite-majority")
          this.#recordMajorities(node, before.durableIndex, view);
        return null;
      case "log-appended":
        return this.#findLogs(view);
      case "log-truncated":
        for (const entry of before.entries.filter(({ index }) => index >= body.fromIndex)) {
          const holders = this.#onMajority.get(`${entry.index}.${entry.term}`);
          if (holders === undefined) continue;
          return {
            text: `Node ${nodeId} deleted entry ${entry.index} (${formatEntry(entry)}), which was on ${formatNodes(holders)}.`,
            marks: [{ kind: "cell", nodeId, index: entry.index, text: "", formerTerm: entry.term }],
          };
        }
        return null;
      case "request-started": {
        if (!this.#seeks("stale-read") || body.write || body.serializable === true) return null;
        const newest = [...this.#committed.values()].findLast(
          ({ acknowledged }) => acknowledged !== undefined && acknowledged.key === body.key,
        );
        if (newest !== undefined) this.#mustSee.set(body.requestId, newest);
        dropOldest(this.#mustSee, REMEMBERED_MAX);
        return null;
      }
      case "request-proposed":
        this.#retries.proposed(body);
        return null;
      case "request-finished":
        // A response that no client has received promises nothing.
        if (body.outcome !== "ok" || view.requests.get(body.requestId)?.isCanceled) return null;
        return this.#checkResponse(body.requestId, node, view);
      case "applied": {
        const retries = this.#seeks("repeat-write") ? this.#retries.applied(body, before) : [];
        const retry = retries.find(({ isExecuted, between }) => isExecuted && between !== null);
        if (!retry?.between) return null;
        return {
          text: `Node ${nodeId} executed ${formatWrite(retry.write)} twice, at indexes ${retry.firstIndex} and ${retry.index}. The second time, it overwrote ${formatWrite(retry.between)}. One request took effect twice.${NOT_LINEARIZABLE}`,
          marks: [
            { kind: "column", index: retry.firstIndex, text: "applied" },
            { kind: "column", index: retry.index, text: "applied again", tone: "violation" },
          ],
        };
      }
      default:
        return null;
    }
  }

  #recordCommits(
    { nodeId, term, entries, commitIndex }: ClusterNode,
    afterIndex: number,
  ): Finding | null {
    for (const entry of entries.filter(({ index }) => index > afterIndex && index <= commitIndex)) {
      const key = `${entry.index}.${entry.term}`;
      const committed = this.#committed.get(key) ?? { entry, nodeId, inTerm: term };
      const first = this.#firstCommitted.get(entry.index) ?? committed;
      this.#committed.set(key, committed);
      this.#firstCommitted.set(entry.index, first);
      if (this.#goal.kind !== "diverge" || first.entry.term === entry.term) continue;
      return {
        text: `At index ${entry.index}, node ${first.nodeId} committed ${formatEntry(first.entry)}, and node ${nodeId} committed ${formatEntry(entry)}. That violates State Machine Safety.`,
        marks: [
          {
            kind: "column",
            index: entry.index,
            text: "two different entries are committed",
            tone: "violation",
          },
        ],
      };
    }
    dropOldest(this.#committed, REMEMBERED_MAX);
    dropOldest(this.#firstCommitted, REMEMBERED_MAX);
    return null;
  }

  #recordMajorities(node: ClusterNode, afterIndex: number, view: ClusterView): void {
    // A run can start with entries already on a majority, so scan all logs until one is recorded.
    const fromIndex = this.#onMajority.size === 0 ? 0 : afterIndex;
    const entries = fromIndex === 0 ? view.nodes.flatMap((each) => each.entries) : node.entries;
    for (const { index, term } of entries.filter((entry) => entry.index > fromIndex)) {
      const holders = view.nodes.flatMap((other) =>
        entryAt(other, index)?.term === term ? [other.nodeId] : [],
      );
      if (isMajority(holders, node.configuration.voters))
        this.#onMajority.set(`${index}.${term}`, holders);
    }
    dropOldest(this.#onMajority, REMEMBERED_MAX);
  }

  #checkResponse(requestId: string, node: ClusterNode, view: ClusterView): Finding | null {
    const { index, term, intent } = view.requests.get(requestId) ?? {};
    const [write] = intent?.writes ?? [];
    if (write !== undefined) {
      const committed = this.#committed.get(`${index}.${term}`);
      if (committed !== undefined) committed.acknowledged = write;
      if (this.#goal.kind !== "commit-write") return this.#findLoss(view);
      return { text: `The cluster acknowledged ${formatWrite(write)} at index ${index}.` };
    }
    const { acknowledged, inTerm = 0 } = this.#mustSee.get(requestId) ?? {};
    // The read can be stale only if the node is in an earlier term than the write. Otherwise the
    // node learns of the write before it serves the read.
    if (acknowledged === undefined || node.term >= inTerm) return null;
    const value = node.rows.find(({ key }) => key === acknowledged.key)?.value ?? null;
    if (value === acknowledged.value) return null;
    return {
      text: `Node ${node.nodeId} returned ${value ?? "nothing"} for ${acknowledged.key}, although ${formatWrite(acknowledged)} had been acknowledged before the read began.${NOT_LINEARIZABLE}`,
      marks: [
        nodeMark(
          node.nodeId,
          `returned ${value ?? "nothing"}`,
          `after ${acknowledged.value} was acknowledged`,
          "violation",
        ),
      ],
    };
  }

  #findLoss({ nodes }: ClusterView): Finding | null {
    const { kind } = this.#goal;
    if (kind !== "lose-write" && kind !== "lose-commit") return null;
    for (const leader of nodes.filter(({ role }) => role === "leader")) {
      for (const { entry, inTerm, acknowledged } of this.#committed.values()) {
        if (leader.term <= inTerm || (kind === "lose-write" && acknowledged === undefined))
          continue;
        const { index, term } = entry;
        if (index <= leader.lastIndex && (termAt(leader, index) ?? term) === term) continue;
        const was = kind === "lose-write" ? "acknowledged" : "committed";
        return {
          text: `Node ${leader.nodeId} leads term ${leader.term} without entry ${index} (${formatEntry(entry)}), although that entry was ${was}. That violates Leader Completeness.`,
          lost: entry,
          marks: [nodeMark(leader.nodeId, "the new leader lacks it", "", "violation")],
        };
      }
    }
    return null;
  }

  #findLogs({ nodes }: ClusterView): Finding | null {
    if (this.#goal.kind !== "produce-logs") return null;
    const logs = formatLogs(nodes.map(({ entries }) => entries.map(({ term }) => term)));
    return logs === this.#goal.logs ? { text: "Every node has the required log." } : null;
  }

  #findConvergence(view: ClusterView): Finding | null {
    const leader = leaderOf(view);
    if (this.#goal.kind !== "converge" || leader === undefined) return null;
    const { lastIndex, term } = leader;
    const agrees = (node: ClusterNode) =>
      node.lastIndex === lastIndex &&
      node.commitIndex === lastIndex &&
      termAt(node, lastIndex) === term;
    return view.nodes.every(agrees)
      ? {
          text: `All nodes have the log of node ${leader.nodeId}, committed up to index ${lastIndex}.`,
        }
      : null;
  }
}

/** Adds an observer of every branch that a session begins from now on. */
function addObserver(session: Session, observeBranch: NonNullable<Session["observeBranch"]>): void {
  const earlier = session.observeBranch;
  session.observeBranch = (controls) => {
    const [first, second] = [earlier?.(controls), observeBranch(controls)];
    return (observation) => {
      first?.(observation);
      second(observation);
    };
  };
}

/** Returns an observer that calls `onReached` once, at the observation that reaches the goal. */
function observeGoal(
  tracker: GoalTracker,
  onReached: (reached: GoalReached) => void,
): (observation: Observation) => void {
  return (observation) => {
    if (tracker.reached !== null) return;
    tracker.take(observation);
    if (tracker.reached !== null) onReached(tracker.reached);
  };
}

/**
 * Reports the first stale read or repeated write of each branch as a violation. The simulator's own
 * checkers see only the nodes, and no responses.
 */
export function checkResponses(session: Session): void {
  addObserver(session, ({ reportViolation }) =>
    observeGoal(new GoalTracker({ kind: "not-linearizable" }, 0), ({ text, atUs }) =>
      reportViolation("linearizability", text.slice(0, -NOT_LINEARIZABLE.length), atUs),
    ),
  );
}

/** Watches every branch that a session begins from now on for a goal, and stops time there. */
export function trackGoal(
  session: Session,
  goal: Goal,
  fromUs: number,
  onReached: (reached: GoalReached) => void,
): void {
  addObserver(session, ({ stopSearch, freeze }) =>
    observeGoal(new GoalTracker(goal, fromUs), (reached) => {
      stopSearch();
      freeze();
      onReached(reached);
    }),
  );
}
