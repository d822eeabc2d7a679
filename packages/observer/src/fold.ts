/**
 * Folds observations into a `ClusterView`. The fold uses no clock and no randomness, so the same
 * observations in the same order give the same view, whether they are live, recorded or simulated.
 *
 * The fold is copy-on-write: `apply` mutates in place and can run thousands of times per second,
 * while `snapshot` returns an immutable view at a cost proportional to what changed since the
 * previous snapshot.
 */
import { corroborate } from "./corroborate.ts";
import type { NodeId } from "@raftarium/raft";
import type { Observation, ObservationKind } from "./observation.ts";
import { beginIncarnation, foldNode, newNode, type Mutable, type NodeDraft } from "./node-fold.ts";
import { foldClients } from "./client-fold.ts";
import { foldOutages } from "./clients/outages.ts";
import { MessageFlightTracker } from "./flights.ts";
import { leasesFrom } from "./locks.ts";
import { RequestViewTracker } from "./requests.ts";
import {
  VIOLATIONS_IN_VIEW_MAX,
  hasProcess,
  isKnownViolation,
  isUnseenSend,
  linksByKey,
  termAt,
  type ClusterView,
} from "./view.ts";
import { HOST_FAULTS } from "./host-faults/generic.ts";

const NOTIFIED_IN_VIEW_MAX = 16;
const NO_MESSAGES: ClusterView["messages"] = new Map();

export const EMPTY_VIEW: ClusterView = {
  version: 0,
  timeUs: 0,
  nodes: [],
  messages: new Map(),
  links: new Map(),
  speed: 1,
  frozen: false,
  requests: new Map(),
  violations: [],
  receivedCount: 0,
  droppedCount: 0,
  omittedCount: 0,
  omittedRequestCount: 0,
  lostCount: 0,
};

/**
 * The kinds of observations that are about a node but are not emitted by it, and so do not use its
 * sequence numbers.
 */
const REPORTED_BY_OTHERS: ReadonlySet<ObservationKind> = new Set<ObservationKind>([
  "health-changed",
  "node-removed",
  ...HOST_FAULTS.map(({ kind }) => `${kind}-changed` as const),
  "attached",
  "gap",
]);

export class Fold {
  /**
   * The view fields that are updated in place. Nodes, messages and requests are added when a view
   * is requested.
   */
  readonly #view: Mutable<ClusterView>;
  readonly #drafts: Map<NodeId, NodeDraft>;
  /**
   * The ids of the nodes whose mutable state (draft) is not shared with any returned view yet, and
   * can therefore be modified in place.
   */
  readonly #owned = new Set<NodeId>();
  readonly #flights: MessageFlightTracker;
  #nodes: ClusterView["nodes"] | null;
  readonly #requests: RequestViewTracker;
  #latest: ClusterView | null;
  readonly #viewBefore = (): ClusterView => this.glance();
  readonly #isPaused = (nodeId: NodeId): boolean => this.#drafts.get(nodeId)?.health === "paused";

  constructor(start: ClusterView) {
    this.#view = { ...start };
    this.#drafts = new Map(start.nodes.map((node) => [node.nodeId, node]));
    this.#flights = new MessageFlightTracker(start);
    this.#requests = new RequestViewTracker(start.requests, this.#view);
    this.#nodes = start.nodes;
    this.#latest = start;
  }

  apply(reported: Observation): void {
    const observation = corroborate(reported, this.#viewBefore);
    this.#view.version += 1;
    this.#latest = null;
    this.#view.timeUs = Math.max(this.#view.timeUs, observation.timeUs);
    if (observation.virtualUs !== undefined) this.#view.virtualUs = observation.virtualUs;
    if (observation.body.kind === "heartbeats-omitted") this.#view.omitsHeartbeats = true;
    else if (this.#view.omitsHeartbeats) delete this.#view.omitsHeartbeats;
    this.#flights.apply(observation, this.#view.timeUs, this.#isPaused);
    this.#requests.apply(observation, this.#drafts);
    if (observation.nodeId === 0 || observation.body.kind === "invariant-violated") {
      this.#applyToCluster(observation);
      // A node that reports its own divergence uses one of its sequence numbers.
      const { nodeId, sequence } = observation;
      if (this.#drafts.get(nodeId)?.lastSequence === sequence - 1) {
        this.#draftOf(nodeId).lastSequence = sequence;
      }
    } else this.#applyToNode(observation);
  }

  /**
   * Returns the current view. The view is immutable, and unchanged parts are shared between
   * snapshots.
   */
  snapshot(): ClusterView {
    if (this.#latest !== null) return this.#latest;
    // The returned view shares all mutable node states (drafts), so each must be copied before it
    // is next modified.
    this.#owned.clear();
    this.#latest = this.#buildView(this.#flights.snapshot(), this.#requests.snapshot());
    return this.#latest;
  }

  /**
   * Like `snapshot`, but copies nothing: the result may omit messages and is valid only until the
   * next observation.
   */
  glance(): ClusterView {
    return this.#latest ?? this.#buildView(NO_MESSAGES, this.#requests.glance());
  }

  #draftOf(nodeId: NodeId): NodeDraft {
    const found = this.#drafts.get(nodeId);
    if (found !== undefined && this.#owned.has(nodeId)) return found;
    const draft = found === undefined ? newNode(nodeId) : { ...found };
    this.#drafts.set(nodeId, draft);
    this.#owned.add(nodeId);
    this.#nodes = null;
    return draft;
  }

  #applyToClients(observation: Observation): void {
    const { clients, outages: before } = this.#view;
    const outages = clients && foldOutages(before, clients, observation);
    if (outages !== undefined) this.#view.outages = outages;
    foldClients(this.#view, observation);
  }

  #applyToNode(observation: Observation): void {
    const { nodeId, incarnation, sequence, body } = observation;
    if (isUnseenSend(observation)) return;
    const current = this.#drafts.get(nodeId)?.incarnation ?? 0;
    if (incarnation < current) return;
    this.#applyToClients(observation);
    if (body.kind === "node-removed") {
      this.#drafts.delete(nodeId);
      this.#owned.delete(nodeId);
      this.#nodes = null;
      return;
    }
    const draft = this.#draftOf(nodeId);
    if (incarnation > current) {
      beginIncarnation(draft, incarnation);
    }
    if (body.kind === "gap") this.#view.lostCount += body.droppedCount;
    if (body.kind === "messages-omitted") this.#view.omittedCount += body.count;
    if (body.kind === "requests-omitted") this.#view.omittedRequestCount += body.count;
    if (!REPORTED_BY_OTHERS.has(body.kind)) {
      const last = draft.lastSequence;
      const missingCount =
        last === undefined || body.kind === "node-view" ? 0 : sequence - last - 1;
      if (missingCount > 0) {
        draft.lostCount += missingCount;
        this.#view.lostCount += missingCount;
      }
      if (last === undefined || sequence > last || body.kind === "node-view") {
        draft.lastSequence = sequence;
      }
      if (draft.health === "starting" && draft.pid === 0) draft.health = "running";
    }
    foldNode(draft, observation);
    if (body.kind === "snapshot-transfer" && body.direction === "receiving" && body.done) {
      // The observation lacks the term of the snapshot's last entry, which the sender's view has.
      const sender = this.#drafts.get(body.peerId);
      draft.snapshotTerm = (sender && termAt(sender, body.snapshotIndex)) ?? 0;
    }
    if (body.kind === "leases-changed") {
      this.#view.leases = leasesFrom(observation, body, this.#view.leases);
    } else if (body.kind === "watcher-notified") {
      const { kind: _, ...facts } = body;
      const notified = { ...facts, nodeId, atUs: observation.timeUs };
      this.#view.notified = [...(this.#view.notified ?? []), notified].slice(-NOTIFIED_IN_VIEW_MAX);
    }
    if (body.kind === "commit-advanced") this.#requests.settle(draft, body.quorum);
    if (body.kind === "node-view") this.#requests.settle(draft);
    if (body.kind === "health-changed" && !hasProcess(body)) {
      this.#flights.receiverEnded(nodeId, observation.timeUs);
    }
  }

  #applyToCluster(observation: Observation): void {
    const { body } = observation;
    this.#applyToClients(observation);
    if (body.kind === "links-changed") {
      this.#view.links = linksByKey(body.links);
    } else if (body.kind === "speed-changed") {
      this.#view.speed = body.speed;
      this.#view.frozen = body.frozen;
      for (const { nodeId, delayedEvents } of body.frozen ? [] : this.#drafts.values())
        if (delayedEvents !== undefined) delete this.#draftOf(nodeId).delayedEvents;
      if (body.defaultSpeed === undefined) delete this.#view.defaultSpeed;
      else this.#view.defaultSpeed = body.defaultSpeed;
      if (body.extraDelayMs === undefined) delete this.#view.extraDelayMs;
      else this.#view.extraDelayMs = body.extraDelayMs;
      if (body.basicElections === true) this.#view.basicElections = true;
    } else if (body.kind === "timing-changed") {
      this.#view.timing = body.timing;
    } else if (body.kind === "sites-changed") {
      if (body.sites === undefined) delete this.#view.sites;
      else this.#view.sites = body.sites;
    } else if (body.kind === "membership-pending") {
      this.#view.pendingMembership = body.operations;
    } else if (body.kind === "load-changed") {
      this.#view.load = body.load;
    } else if (body.kind === "steady-writes-changed") {
      if (body.running) this.#view.hasSteadyWrites = true;
      else delete this.#view.hasSteadyWrites;
    } else if (body.kind === "invariant-violated" && body.hasEnded === true) {
      const { violations } = this.#view;
      this.#view.violations = violations.filter((each) => each.explanation !== body.explanation);
    } else if (body.kind === "invariant-violated") {
      const { invariant, explanation, stepNodeId } = body;
      const { nodeId, incarnation, timeUs: atUs } = observation;
      const reporter = nodeId === 0 ? {} : { reporter: { nodeId, incarnation } };
      const step = stepNodeId === undefined ? {} : { stepNodeId };
      const violation = { invariant, explanation, atUs, ...reporter, ...step };
      if (isKnownViolation(this.#view, explanation, atUs)) return;
      const all = [...this.#view.violations, violation];
      // The first violation stays, because it is the closest to the cause.
      this.#view.violations = all.length > VIOLATIONS_IN_VIEW_MAX ? all.toSpliced(1, 1) : all;
    } else if (body.kind === "gap") {
      this.#view.lostCount += body.droppedCount;
    } else if (body.kind === "messages-omitted") {
      this.#view.omittedCount += body.count;
    }
  }

  #buildView(messages: ClusterView["messages"], requests: ClusterView["requests"]): ClusterView {
    this.#nodes ??= [...this.#drafts.values()].toSorted((a, b) => a.nodeId - b.nodeId);
    return {
      ...this.#view,
      nodes: this.#nodes,
      messages,
      requests,
      receivedCount: this.#flights.receivedCount,
      droppedCount: this.#flights.droppedCount,
    };
  }
}

/**
 * Creates a fold. A view is the fold's entire state, so resuming from any view gives the same
 * results.
 * @param start the initial view, such as a keyframe. Defaults to the empty view.
 */
export function createFold(start: ClusterView = EMPTY_VIEW): Fold {
  return new Fold(start);
}

/**
 * Applies one observation to a view and returns the new view, for callers that do not keep a
 * `Fold`.
 */
export function fold(view: ClusterView, observation: Observation): ClusterView {
  const folding = createFold(view);
  folding.apply(observation);
  return folding.snapshot();
}
