/** Reduces observations to availability events. It can start at any view, such as a keyframe. */
import type { NodeId, Term } from "@raftarium/raft";
import { activeHostFaults } from "../host-faults/generic.ts";
import type { BodyOf, Observation, ObservationKind } from "../observation.ts";
import { partitionGroups, reachesMajority } from "../reachability.ts";
import { siteOf } from "../settings/sites.ts";
import {
  isAttached,
  isCampaigning,
  isUnseenSend,
  leaderOf,
  nodeById,
  type ClusterView,
} from "../view.ts";
import { conditionsKey, listFaultyLinks, readConditions } from "./conditions.ts";
import type { FailoverConditions } from "./conditions.ts";
import type { AvailabilityChange, AvailabilityEvent, Incident, Uncertainty } from "./events.ts";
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
/** The clock is recorded again once a simulation is this far from where its speed would put it. */
const CLOCK_DRIFT_US_MAX = 100;

export class AvailabilityRecorder {
  readonly #onEvent: (event: AvailabilityEvent) => void;
  #atUs = 0;
  #rate: number;
  /** The last recorded reading of the clock. Only a simulation has virtual time. */
  #reading: Pick<Observation, "timeUs" | "virtualUs"> | null = null;
  /** The time left on each node's timer, from its first report during the current freeze. */
  readonly #heldTimers = new Map<NodeId, number | null>();
  #status: WriteStatus;
  #conditions: FailoverConditions;
  #leader: { readonly leaderId: NodeId; readonly term: Term };
  /** The latest victory until its first commit, with the number of omitted reports until then. */
  #victory: { readonly term: Term; readonly omittedCount: number } | null = null;
  #lastChange = "";

  constructor(start: ClusterView, onEvent: (event: AvailabilityEvent) => void) {
    this.#onEvent = onEvent;
    this.#rate = start.frozen ? 0 : start.speed;
    this.#status = assessWrites(start);
    this.#conditions = readConditions(start);
    this.#leader = identifyLeader(start);
    for (const { nodeId, timerLeftUs } of start.frozen ? start.nodes : [])
      if (timerLeftUs !== undefined) this.#heldTimers.set(nodeId, timerLeftUs);
  }

  /** @param viewAfter returns the view that includes the observation. Few observations need it. */
  take(observation: Observation, viewAfter: () => ClusterView): void {
    const { body } = observation;
    this.#atUs = observation.timeUs;
    this.#followClock(observation);
    if (body.kind === "steady-put-finished") return this.#emit({ ...body, kind: "put" });
    const wasAvailable = this.#status === "available";
    if (body.kind === "gap" && !wasAvailable && !isUnseenSend(observation))
      return this.#doubt("unobserved");
    if (!STATUS_KINDS.has(body.kind) && (body.kind !== "commit-advanced" || wasAvailable)) return;
    const view = viewAfter();
    const before = this.#conditions;
    if (CONDITION_KINDS.has(body.kind)) {
      this.#conditions = readConditions(view);
      if (!wasAvailable && conditionsKey(before) !== conditionsKey(this.#conditions))
        this.#emitOnce({ kind: "disturbed" });
    }
    const fault = detectFault(observation, before, view, this.#leader.leaderId);
    if (fault !== null) this.#emit({ kind: "fault", incident: fault });
    this.#followStatus(observation, view, fault, before);
    if (body.kind === "role-changed") this.#followElection(observation.nodeId, body, view);
  }

  #emit(change: AvailabilityChange): void {
    this.#lastChange = "";
    this.#onEvent({ ...change, atUs: this.#atUs });
  }

  /** Emits a change unless it repeats the previous one, as the campaigns of a long outage do. */
  #emitOnce(change: AvailabilityChange): void {
    const text = JSON.stringify(change);
    if (text !== this.#lastChange) this.#emit(change);
    this.#lastChange = text;
  }

  #doubt(reason: Uncertainty | null): void {
    if (reason !== null) this.#emitOnce({ kind: "uncertain", reason });
  }

  #followClock(observation: Observation): void {
    const { timeUs, virtualUs, body } = observation;
    const rate = body.kind !== "speed-changed" ? this.#rate : body.frozen ? 0 : body.speed;
    const last = this.#reading;
    const expectedUs = (last?.virtualUs ?? Infinity) + (timeUs - (last?.timeUs ?? 0)) * this.#rate;
    const hasDrifted =
      virtualUs !== undefined && Math.abs(virtualUs - expectedUs) > CLOCK_DRIFT_US_MAX;
    if (last === null || rate !== this.#rate || hasDrifted) {
      this.#rate = rate;
      this.#reading = observation;
      if (rate > 0) this.#heldTimers.clear();
      this.#emit({ kind: "clock", rate, ...(virtualUs !== undefined && { virtualUs }) });
    }
    if (rate === 0 && virtualUs === undefined) this.#detectStep(observation);
  }

  /** A manual step advances real nodes by a time that no observation reports. */
  #detectStep({ nodeId, body }: Observation): void {
    const heldUs = this.#heldTimers.get(nodeId);
    if (body.kind === "timer-held") this.#heldTimers.set(nodeId, body.leftUs);
    const hasMoved =
      body.kind === "timer-held" ? body.leftUs !== heldUs : body.kind === "message-received";
    if (heldUs !== undefined && hasMoved) this.#doubt("stepped");
  }

  #followStatus(
    observation: Observation,
    view: ClusterView,
    fault: Incident | null,
    conditions: FailoverConditions,
  ): void {
    const { nodeId, body } = observation;
    const [before, leader] = [this.#status, identifyLeader(view)];
    const isCommit = body.kind === "commit-advanced" && nodeId === leader.leaderId;
    if (body.kind === "role-changed" && body.role === "leader" && body.term > this.#leader.term)
      this.#victory = { term: body.term, omittedCount: view.omittedCount };
    if (isCommit && this.#victory !== null) {
      const isBusy = conditions.hasLoad || view.omittedCount > this.#victory.omittedCount;
      if (isBusy && body.isFirstOfTerm !== true) this.#doubt("busy");
      this.#victory = null;
    }
    let status = assessWrites(view);
    // Under load, the view may lack the entries that show a first commit to be pending.
    if (canCommit(status) && this.#victory?.term === leader.term) status = "first-commit";
    this.#status = status;
    // A user can crash the very first leader before it commits, when no outage is open yet.
    const isInterrupted = before === "first-commit" && status !== before && fault !== null;
    if ((canCommit(before) || isInterrupted) && !canCommit(status)) {
      const { leaderId } = this.#leader;
      const cause = fault ?? inferCause(observation, leaderId);
      const isLeaderCrash = cause.kind === "crashed" && cause.nodeId === leaderId;
      const key = isLeaderCrash && { conditions: conditionsKey(conditions) };
      const followerIds = view.nodes
        .filter((node) => node.health === "running" && node.leaderId === leaderId)
        .flatMap((node) => (node.nodeId === leaderId ? [] : node.nodeId));
      const { hopMs } = readConditions(view, observation.virtualUs !== undefined);
      this.#emit({ kind: "stopped", cause, followerIds, hopMs, ...this.#leader, ...key });
      this.#doubt(doubtBoundary(observation, view) ?? doubtCause(observation, cause, conditions));
    }
    if (status === "disk-full" && status !== before) this.#doubt("disk-space");
    if (before === "no-majority" && status !== before) this.#emit({ kind: "majority-restored" });
    // A leader that returns after a later term has begun ends the outage only by committing.
    if ((status === "available" && status !== before) || (status === "challenged" && isCommit)) {
      this.#doubt(doubtBoundary(observation, view));
      this.#emit({ kind: "resumed", term: leader.term });
    }
    if (canCommit(status) || status === "first-commit") this.#leader = leader;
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

function identifyLeader(view: ClusterView): { readonly leaderId: NodeId; readonly term: Term } {
  const { nodeId: leaderId = 0, term = 0 } = leaderOf(view) ?? {};
  return { leaderId, term };
}

/** Returns the fault that an observation reports. A repair or a repeated report is none. */
function detectFault(
  { nodeId, body }: Observation,
  before: FailoverConditions,
  view: ClusterView,
  leaderId: NodeId,
): Incident | null {
  const node = nodeById(view, nodeId);
  switch (body.kind) {
    case "health-changed": {
      const { health } = body;
      const wasUp = before.nodes.some((each) => each.nodeId === nodeId && !each.isDown);
      if (!wasUp || health === "running" || health === "starting") return null;
      return withSite({ kind: health, nodeId }, view, (members) =>
        members.every((member) => nodeById(view, member)?.health === health),
      );
    }
    case "links-changed":
      return detectLinkFault(before, view, leaderId);
    case "disk-changed":
    case "clock-changed": {
      const fault = node && activeHostFaults(node).find(({ kind }) => body.kind.startsWith(kind));
      return fault === undefined ? null : { kind: fault.kind, nodeId };
    }
    case "transfer-changed":
      return body.phase === "started" ? { kind: "transfer", nodeId } : null;
    default:
      return null;
  }
}

function detectLinkFault(
  before: FailoverConditions,
  view: ClusterView,
  leaderId: NodeId,
): Incident | null {
  const known = new Set(before.links.map((link) => conditionsKey({ links: [link] })));
  const links = listFaultyLinks(view);
  const isRepair =
    links.filter(({ cut }) => cut).length < before.links.filter(({ cut }) => cut).length;
  const leader = nodeById(view, leaderId);
  if (leader === undefined || links.every((link) => known.has(conditionsKey({ links: [link] }))))
    return null;
  if (leader.health !== "running" || reachesMajority(view, leader))
    return isRepair ? null : { kind: "links", nodeId: 0 };
  const nodeIds = view.nodes.map(({ nodeId }) => nodeId);
  const side = partitionGroups(nodeIds, view.links).find((group) => group.includes(leaderId))!;
  return withSite(
    { kind: "cut-off", nodeId: leaderId },
    view,
    (members) => members.length === side.length && members.every((id) => side.includes(id)),
  );
}

function withSite(
  incident: Incident,
  view: ClusterView,
  areAffected: (members: readonly NodeId[]) => boolean,
): Incident {
  const site = siteOf(view, incident.nodeId);
  const isWholeSite = site !== undefined && site.nodeIds.length > 1 && areAffected(site.nodeIds);
  return isWholeSite ? { ...incident, site } : incident;
}

/** Returns the cause of an outage that began without a fault. */
function inferCause({ body }: Observation, leaderId: NodeId): Incident {
  const isMembership =
    body.kind === "role-changed"
      ? body.why?.kind === "removed" || body.why?.kind === "lost-vote"
      : ["configuration-changed", "node-removed", "excluded"].includes(body.kind);
  return { kind: isMembership ? "membership" : "deposed", nodeId: leaderId };
}

/** Returns the reason why an outage may not have begun or ended at this observation's time. */
function doubtBoundary({ body }: Observation, { nodes }: ClusterView): Uncertainty | null {
  if (nodes.some(isAttached)) return "attached";
  return body.kind === "node-view" ? "unobserved" : null;
}

/** Loss, delay and overload hold up writes for an unknown time before they cost a leader its role. */
function doubtCause(
  { body }: Observation,
  cause: Incident,
  { links, nodes }: FailoverConditions,
): Uncertainty | null {
  const isDegraded =
    (body.kind === "role-changed" && body.why?.kind === "heard-no-majority") ||
    links.some(({ cut }) => !cut) ||
    nodes.some(({ disk }) => disk.delayMs > 0);
  return cause.kind === "silent" || (cause.kind === "deposed" && isDegraded) ? "gradual" : null;
}
