/** Replays a moment of an interactive run, and answers questions from its Raft cores and its clients. */
import type { ClientRequest, ClusterAction } from "@raftarium/faults";
import type { Entry, RaftStatus } from "@raftarium/raft";
import { BranchState, clusterOptionsOf } from "../branch.ts";
import { sabotageOf } from "../variant-code.ts";
import type { RequestResult } from "../client.ts";
import type { Moment, SavedSession } from "../messages.ts";
import { SimulatedCluster } from "../simulated-cluster.ts";
import { GroundTruth } from "./truth.ts";

type EntryId = Pick<Entry, "index" | "term">;

/** An action of the run, with the state that it met. */
interface ReplayedAction {
  readonly action: ClusterAction;
  readonly atUs: number;
  readonly statuses: ReadonlyMap<number, RaftStatus>;
  /** The client's result, if the action is a request that has finished. */
  result?: RequestResult;
}

/** A moment without its trace hash, which would cost a replay of its own. */
export type UnhashedMoment = Omit<Moment, "traceHash">;

/** Returns the moment of a saved session at a display time, or its last one if that time is null. */
export function findMoment(
  { futures, hereId }: SavedSession,
  shownUs: number | null,
): UnhashedMoment {
  const branch = new BranchState(futures.find(({ id }) => id === hereId)!);
  const atUs = shownUs === null ? branch.endUs : branch.timeScale.virtual(shownUs);
  return { run: branch.upTo(atUs, shownUs ?? Infinity), atUs };
}

export class ReplayedRun {
  readonly truth = new GroundTruth();
  readonly cluster: SimulatedCluster;
  readonly actions: ReplayedAction[] = [];
  readonly #startingLogs: Moment["run"]["logs"];
  #endUs = 0;

  constructor(moment: UnhashedMoment) {
    const options = clusterOptionsOf(moment.run, null, sabotageOf);
    const sabotage = { ...options.sabotage, createRaft: this.truth.createRaft };
    this.cluster = new SimulatedCluster({ ...options, sabotage });
    this.#startingLogs = moment.run.logs;
    this.#advanceTo(moment);
  }

  /**
   * Returns the replay of another moment of the same session. This replay continues if it leads to
   * that moment, so it must not be used afterward.
   */
  moveTo(moment: UnhashedMoment): ReplayedRun {
    const { actions } = moment.run;
    const isPrefix = this.actions.every(
      ({ action, atUs }, at) => action === actions[at]?.action && atUs === actions[at].atUs,
    );
    const nextUs = actions[this.actions.length]?.atUs ?? moment.atUs;
    if (!isPrefix || nextUs < this.#endUs) return new ReplayedRun(moment);
    this.#advanceTo(moment);
    return this;
  }

  #advanceTo({ run, atUs: endUs }: UnhashedMoment): void {
    for (const { atUs, action } of run.actions.slice(this.actions.length)) {
      this.cluster.run(atUs);
      const replayed: ReplayedAction = { action, atUs, statuses: new Map(this.truth.statuses) };
      this.actions.push(replayed);
      if (action.kind !== "request") this.cluster.act(action);
      else this.cluster.ask(action.request, (result) => (replayed.result = result));
    }
    this.cluster.run(endUs);
    this.#endUs = endUs;
  }

  /** Returns a node's latest status. A crashed node keeps its last one. */
  node(nodeId: number): RaftStatus {
    return this.truth.statuses.get(nodeId)!;
  }

  /** Returns the term of a node's entry, which may be one that the run began with. */
  termAt(nodeId: number, index: number): number | undefined {
    if (index > this.node(nodeId).lastIndex) return undefined;
    return this.truth.termAt(nodeId, index) ?? this.#startingLogs?.[nodeId - 1]?.[index - 1];
  }

  /** The nodes that have a process. */
  get live(): readonly RaftStatus[] {
    return this.cluster.present().map(({ nodeId }) => this.node(nodeId));
  }

  isDown(nodeId: number): boolean {
    return !this.live.some(({ id }) => id === nodeId);
  }

  leads(nodeId: number, term = this.node(nodeId).term): boolean {
    return this.cluster.leaderId === nodeId && this.node(nodeId).term === term;
  }

  /** Returns the value of a key in a node's store, which is the leader's by default. */
  value(key: string, nodeId = this.cluster.leaderId ?? 0): string | undefined {
    const { rows = [] } = this.cluster.keys(nodeId, { prefix: key, after: null }) ?? {};
    return rows.find((row) => row.key === key)?.value;
  }

  /** Returns the nodes whose log has an entry that writes the value. */
  holders(value: string): readonly number[] {
    const entries = this.truth.entriesContaining(value);
    return [...this.truth.statuses.keys()].filter((nodeId) =>
      entries.some(({ index, term }) => this.truth.termAt(nodeId, index) === term),
    );
  }

  /** Returns the committed entries that write the value. */
  committed(value: string): readonly EntryId[] {
    return this.truth
      .entriesContaining(value)
      .filter(({ index, term }) => this.truth.committedTerms.get(index) === term);
  }

  /** Returns the last action of a kind, on the given node if there is one. */
  last(kind: ClusterAction["kind"], nodeId?: number): ReplayedAction | undefined {
    return this.actions.findLast(
      ({ action }) =>
        action.kind === kind &&
        (nodeId === undefined || ("nodeId" in action && action.nodeId === nodeId)),
    );
  }

  /** Returns the last put of a value, or else the last get. */
  request(value = ""): ReplayedAction | undefined {
    const matches = (request: ClientRequest): boolean => request.value === value;
    return this.actions.findLast(
      ({ action }) => action.kind === "request" && matches(action.request),
    );
  }

  /** Returns the outcome of `request(value)` as its client sees it. */
  outcome(value = ""): RequestResult["outcome"] | "pending" {
    return this.request(value)?.result?.outcome ?? "pending";
  }
}
