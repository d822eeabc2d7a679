/** Reduces observations to availability events. It can start at any view, such as a keyframe. */
import type { NodeId, Term } from "@raftarium/raft";
import type { BodyOf, Observation, ObservationKind } from "../observation.ts";
import { reachesMajority } from "../reachability.ts";
import { isCampaigning, isUnseenSend, leaderOf, nodeById, type ClusterView } from "../view.ts";
import { ClockFollower } from "./clock.ts";
import { conditionsKey, readConditions, type FailoverConditions } from "./conditions.ts";
import type { AvailabilityChange, AvailabilityEvent, Incident, Uncertainty } from "./events.ts";
import { detectFault, doubtBoundary, doubtCause, inferCause } from "./incidents.ts";
import { assessWrites, canCommit, type WriteStatus } from "./write-status.ts";

/** The observations that can change the `FailoverConditions`. */
const CONDITION_KINDS = new Set<ObservationKind>([
  "health-changed",
  "node-removed",
  "links-changed",
  "disk-changed",
  "clock-changed",
  "timing-changed",
  "sites-changed",
  "speed-changed",
  "load-changed",
]);
/** The observations that can stop or resume writes, apart from a leader's first commit. */
const STATUS_KINDS = new Set<ObservationKind>([
  ...CONDITION_KINDS,
  "role-changed",
  "transfer-changed",
  "configuration-changed",
  "excluded",
  "node-view",
]);

interface Leadership {
  readonly leaderId: NodeId;
  readonly term: Term;
}

/** The state of the latest election. `omittedCount` is the view's count at the victory. */
type Succession =
  | { readonly state: "settled" }
  | { readonly state: "awaiting-commit"; readonly term: Term; readonly omittedCount: number };

/** An observation that can stop or resume writes. */
interface Transition {
  readonly observation: Observation;
  /** The view that includes the observation. */
  readonly view: ClusterView;
  readonly conditionsBefore: FailoverConditions;
  readonly fault: Incident | null;
}

export class AvailabilityRecorder {
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #clock: ClockFollower;
  #atUs = 0;
  #status: WriteStatus;
  #conditions: FailoverConditions;
  /** The last leader that had a quorum. */
  #leader: Leadership;
  #succession: Succession = { state: "settled" };
  /** The last change, if `#emitOnce` emitted it. */
  #repeatable: AvailabilityChange | null = null;

  constructor(start: ClusterView, onEvent: (event: AvailabilityEvent) => void) {
    this.#onEvent = onEvent;
    this.#clock = new ClockFollower(start);
    this.#status = assessWrites(start);
    this.#conditions = readConditions(start);
    this.#leader = identifyLeader(start);
  }

  /** @param viewAfter returns the view that includes the observation. Few observations need it. */
  take(observation: Observation, viewAfter: () => ClusterView): void {
    const { body } = observation;
    this.#atUs = observation.timeUs;
    const reading = this.#clock.read(observation);
    if (reading !== null) this.#emit(reading);
    if (this.#clock.detectStep(observation)) this.#doubt("stepped");
    if (body.kind === "steady-put-finished") return this.#emit({ ...body, kind: "put" });
    if (STATUS_KINDS.has(body.kind)) return this.#follow(observation, viewAfter());
    if (this.#status === "available") return;
    if (body.kind === "commit-advanced") this.#follow(observation, viewAfter());
    if (body.kind === "gap" && !isUnseenSend(observation)) this.#doubt("unobserved");
  }

  #emit(change: AvailabilityChange): void {
    this.#repeatable = null;
    this.#onEvent({ ...change, atUs: this.#atUs });
  }

  /** Emits a change unless it repeats the previous one, as the campaigns of a long outage do. */
  #emitOnce(change: AvailabilityChange): void {
    if (JSON.stringify(change) !== JSON.stringify(this.#repeatable)) this.#emit(change);
    this.#repeatable = change;
  }

  #doubt(reason: Uncertainty | null): void {
    if (reason !== null) this.#emitOnce({ kind: "uncertain", reason });
  }

  #follow(observation: Observation, view: ClusterView): void {
    const { nodeId, body } = observation;
    const conditionsBefore = this.#conditions;
    if (CONDITION_KINDS.has(body.kind)) this.#followConditions(view);
    const fault = detectFault(observation, conditionsBefore, view, this.#leader.leaderId);
    if (fault !== null) this.#emit({ kind: "fault", incident: fault });
    const transition = { observation, view, conditionsBefore, fault };
    this.#followSuccession(transition);
    this.#followStatus(transition);
    if (body.kind === "role-changed") this.#followElection(nodeId, body, view);
  }

  #followConditions(view: ClusterView): void {
    const before = this.#conditions;
    this.#conditions = readConditions(view);
    if (this.#status !== "available" && conditionsKey(before) !== conditionsKey(this.#conditions))
      this.#emitOnce({ kind: "disturbed" });
  }

  #followSuccession({ observation, view, conditionsBefore }: Transition): void {
    const { body } = observation;
    const { omittedCount } = view;
    if (body.kind === "role-changed" && body.role === "leader" && body.term > this.#leader.term)
      this.#succession = { state: "awaiting-commit", term: body.term, omittedCount };
    if (this.#succession.state === "settled" || !isLeaderCommit(observation, view)) return;
    const isBusy = conditionsBefore.hasLoad || omittedCount > this.#succession.omittedCount;
    if (isBusy && observation.body.isFirstOfTerm !== true) this.#doubt("busy");
    this.#succession = { state: "settled" };
  }

  /** Corrects `assessWrites`: under load, a view may lack the entries of a pending first commit. */
  #assess(view: ClusterView, { term }: Leadership): WriteStatus {
    const status = assessWrites(view);
    const isPending =
      this.#succession.state === "awaiting-commit" && this.#succession.term === term;
    return canCommit(status) && isPending ? "first-commit" : status;
  }

  #followStatus(transition: Transition): void {
    const { observation, view } = transition;
    const leader = identifyLeader(view);
    const [before, after] = [this.#status, this.#assess(view, leader)];
    this.#status = after;
    if (beginsOutage(before, after, transition)) this.#emitOnset(transition);
    if (after === "disk-full" && before !== after) this.#doubt("disk-space");
    if (before === "no-majority" && before !== after) this.#emit({ kind: "majority-restored" });
    if (endsOutage(before, after, transition)) {
      this.#doubt(doubtBoundary(observation, view));
      this.#emit({ kind: "resumed", term: leader.term });
    }
    if (canCommit(after) || after === "first-commit") this.#leader = leader;
  }

  #emitOnset({ observation, view, conditionsBefore, fault }: Transition): void {
    const { leaderId } = this.#leader;
    const cause = fault ?? inferCause(observation, leaderId);
    const isLeaderCrash = cause.kind === "crashed" && cause.nodeId === leaderId;
    const key = isLeaderCrash && { conditions: conditionsKey(conditionsBefore) };
    const followerIds = view.nodes
      .filter((node) => node.health === "running" && node.leaderId === leaderId)
      .flatMap((node) => (node.nodeId === leaderId ? [] : node.nodeId));
    const { hopMs } = readConditions(view, observation.virtualUs !== undefined);
    this.#emit({ kind: "stopped", cause, followerIds, hopMs, ...this.#leader, ...key });
    this.#doubt(
      doubtBoundary(observation, view) ?? doubtCause(observation, cause, conditionsBefore),
    );
  }

  #followElection(nodeId: NodeId, body: BodyOf<"role-changed">, view: ClusterView): void {
    if (this.#status === "available") return;
    if (body.role === "leader") return this.#emit({ kind: "elected" });
    const node = nodeById(view, nodeId);
    const reason = body.why?.kind;
    if (!isCampaigning(body) || reason === "would-win") return;
    if (node === undefined || !reachesMajority(view, node)) return;
    if (reason === "told-to-campaign") this.#emit({ kind: "disturbed" });
    const isTimeout = reason === "heard-no-leader" || reason === "undecided";
    this.#emitOnce({ kind: "campaigned", isTimeout });
  }
}

function identifyLeader(view: ClusterView): Leadership {
  const { nodeId: leaderId = 0, term = 0 } = leaderOf(view) ?? {};
  return { leaderId, term };
}

function isLeaderCommit(
  observation: Observation,
  view: ClusterView,
): observation is Observation & { readonly body: BodyOf<"commit-advanced"> } {
  const { nodeId, body } = observation;
  return body.kind === "commit-advanced" && nodeId === leaderOf(view)?.nodeId;
}

function beginsOutage(before: WriteStatus, after: WriteStatus, { fault }: Transition): boolean {
  if (canCommit(after)) return false;
  // A user can crash the very first leader before it commits, when no outage is open yet.
  if (before === "first-commit") return after !== before && fault !== null;
  return canCommit(before);
}

function endsOutage(before: WriteStatus, after: WriteStatus, transition: Transition): boolean {
  // A leader that returns after a later term has begun ends the outage only by committing.
  if (after === "challenged") return isLeaderCommit(transition.observation, transition.view);
  return after === "available" && before !== after;
}
