/**
 * An interactive cluster of real nodes in a simulated environment, with no random faults. The seed,
 * the node count and the timed actions determine the run, including its trace hash, on any
 * JavaScript engine.
 */
import {
  CUT,
  createHostFaultTable,
  isHostFault,
  createLinkTable,
  FaultError,
  leaseReadsRefusalOf,
  SiteTable,
  validateAction,
  type ActionOf,
  type ClientRequest,
  type ClusterAction,
  type LinkTable,
  type RaftTiming,
  type ManualStep,
} from "@raftarium/faults";
import type { RaftTimes } from "@raftarium/node";
import { createHeldReport } from "@raftarium/observer";
import type { DelayedEvent, Observation, ObservationBody } from "@raftarium/observer";
import { createAgreementChecker } from "@raftarium/sim-environment/checks/state-machine-agreement";
import { createRng, type Rng } from "@raftarium/sim-environment/base/rng";
import { FaultCounts } from "@raftarium/sim-environment/base/fault-counts";
import {
  breakConnections,
  Fleet,
  leaderOf,
  emitMessageObservation,
  bootstrapConfiguration,
} from "@raftarium/sim-environment/environment/fleet";
import { Network } from "@raftarium/sim-environment/environment/network";
import type { ProcessHealth } from "@raftarium/sim-environment/base/environment";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { encodeAscii, canonicalJson } from "@raftarium/sim-environment/base/text";
import { Timeline } from "@raftarium/sim-environment/base/timeline";
import { TraceHash, fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import { injectHostFault } from "@raftarium/sim-environment/base/host-faults";
import { createInvariantChecker } from "@raftarium/checker";
import { ConfigurationChain } from "@raftarium/sim-environment/checks/configuration-chain";
import type { RequestResult } from "./client.ts";
import {
  COPY_RESTORED_US,
  copiedNodeOptions,
  restoreCopy,
  copiedClusterSettings,
  PROCESS_START_US,
  copySimulatedCluster,
  committedConfigurationOf,
  type ClusterCopy,
} from "./copy.ts";
import { createLoad } from "./load.ts";
import {
  ACTION_SUCCEEDED,
  MembershipChanger,
  once,
  type ActionResultCallback,
} from "./membership.ts";
import { createProcessActions } from "./processes.ts";
import type { ClusterOptions } from "./options.ts";
import { DEFAULT_NODE_SETTINGS, networkRulesOf, raftTimesOf } from "./settings.ts";
import { startWithLog } from "./starting-logs.ts";
import { createKeyReader } from "./key-reader.ts";
import type { ClientSide, ClientSideFactory } from "./client-side.ts";

const TRACE_EVENT = { health: 32, action: 33 } as const;
const NO_OP = (): void => undefined;
/**
 * While time is frozen, disk operations still complete if they are due within this many
 * microseconds.
 */
const SETTLE_US_MAX = 2000;

export class InteractiveCluster {
  readonly #createClientSide: ClientSideFactory;
  readonly #options: ClusterOptions;
  readonly #timeline = new Timeline();
  readonly #trace = new TraceHash();
  readonly #rng: Rng;
  readonly #settings: typeof DEFAULT_NODE_SETTINGS;
  readonly #checkers: ReturnType<typeof createCheckers>;
  /** Number of invariant violations already processed. */
  #violationsSeen = 0;
  /** Observations from before this time are suppressed. */
  readonly #startUs: number;
  readonly #links: LinkTable;
  readonly #sites = new SiteTable((change) => this.#emit(0, change));
  readonly #fleet: Fleet;
  readonly #network: Network;
  readonly #processes: ReturnType<typeof createProcessActions>;
  readonly #hostFaults: ReturnType<typeof createHostFaultTable>;
  readonly #members: MembershipChanger;
  #startedClients: ClientSide | undefined;
  readonly #setLoad: ReturnType<typeof createLoad>;
  readonly keys: ReturnType<typeof createKeyReader>;
  /** Raft timing set by an action, or null to use the default settings. */
  #times: RaftTimes | null = null;
  #sequence = 0;

  /**
   * @param createClientSide is called at the first request. It is a parameter because it needs the
   *   whole etcd API, without which the web UI can show an election.
   */
  constructor(options: ClusterOptions, createClientSide: ClientSideFactory) {
    this.#createClientSide = createClientSide;
    this.#options = options;
    const { seed, nodeCount, sabotage = {}, onObservation, copy } = options;
    const timeline = this.#timeline;
    const { logs, basicElections = false, preVoteTieBreak = true } = options;
    const { entriesPerAppendMax = DEFAULT_NODE_SETTINGS.entriesPerAppendMax } = options;
    const elections = { preVote: !basicElections, checkQuorum: !basicElections, preVoteTieBreak };
    const services = { endsStaleCalls: options.endsStaleCalls };
    this.#settings = { ...DEFAULT_NODE_SETTINGS, ...elections, entriesPerAppendMax, services };
    this.#rng = createRng(seed);
    this.#checkers = createCheckers(nodeCount, copy);
    this.#startUs = copy === undefined ? 0 : COPY_RESTORED_US;
    const { firstIds, checker, chain } = this.#checkers;
    this.#links = createLinkTable(
      () => this.nodeIds,
      () => this.#sites.placement,
    );
    const counts = new FaultCounts();
    this.#network = new Network(networkRulesOf(this.#extraDelayMs), {
      timeline,
      rng: this.#rng.fork(1),
      counts,
      deliver: (envelope, taken) =>
        this.#fleet.find(envelope.target)?.deliver(envelope, taken) === true,
      observe: (envelope, body) => emitMessageObservation(envelope, body, this.#fleet),
      linksChanged: (links) => this.#emit(0, { kind: "links-changed", links }),
      sites: () => this.#sites.placement,
    });
    this.#fleet = new Fleet(firstIds, {
      seed: this.#rng.integer(1, 2 ** 48),
      swarm: copy === undefined ? this.#settings : copiedClusterSettings(copy),
      timeline,
      trace: this.#trace,
      counts,
      checker,
      chain,
      stateMachineObserver: createAgreementChecker(checker),
      network: this.#network,
      sabotage,
      isInteractive: true,
      throwingIsFatal: true,
      onThrow: (nodeId) => this.#processes.markHalted(nodeId),
      startServer: (parts) => this.#clients.startServer(parts),
      observer: onObservation === null ? null : this.#observe.bind(this),
      healthChanged: (nodeId, health) => this.#healthChanged(nodeId, health),
      ...(copy !== undefined && { optionsOf: (defaults) => copiedNodeOptions(copy, defaults) }),
    });
    const fleet = this.#fleet;
    const parts = { timeline, fleet, emit: this.#emit.bind(this) };
    this.#processes = createProcessActions(parts, sabotage.description);
    this.#hostFaults = createHostFaultTable((action, change) => {
      const process = fleet.find(action.nodeId);
      injectHostFault(process, action);
      if (action.kind === "disk" && action.disk.full)
        process?.inside(({ storage }) => storage.measureSpace?.());
      this.#emit(action.nodeId, change);
    });
    this.#members = new MembershipChanger({
      ...parts,
      joinLinks: (nodeId) => this.#changeLinks(() => this.#links.join(nodeId), NO_OP),
      joinSite: (nodeId) => this.#sites.join(nodeId),
      forget: (nodeId) => this.#removeNode(nodeId),
      finishesLateChanges: options.finishesLateChanges === true,
    });
    this.#setLoad = createLoad(parts);
    this.keys = createKeyReader(fleet);
    if (copy === undefined) {
      // Start after time 0, because observations use 0 to mean "never".
      timeline.after(PROCESS_START_US, () =>
        fleet.all.forEach((process) => (logs ? startWithLog(process, logs) : process.start())),
      );
    } else
      restoreCopy(copy, { fleet, timeline, network: this.#network }, () => this.#restoreFrom(copy));
  }

  get #extraDelayMs(): number | undefined {
    return (this.#options.copy ?? this.#options).extraDelayMs;
  }

  get #clients(): ClientSide {
    const ports = {
      timeline: this.#timeline,
      fleet: this.#fleet,
      network: this.#network,
    };
    this.#startedClients ??= this.#createClientSide(ports, this.#emit.bind(this));
    return this.#startedClients;
  }

  /** Applies the faults and settings of the copied cluster, and emits its initial state. */
  #restoreFrom(copy: ClusterCopy): void {
    const { nodes, links, sites, timing, requestsPerSecond, hasSteadyWrites } = copy;
    this.#sites.replace(sites);
    this.#changeLinks(() => this.#links.setAll(links), NO_OP);
    for (const { nodeId, running, seen, cause, ...host } of nodes) {
      if (seen !== undefined) this.#emit(nodeId, { kind: "node-view", view: seen });
      if (running === null) this.#processes.markDown(nodeId, cause);
      else this.#processes.healthChanged(nodeId, "running");
      this.#hostFaults.setAll(nodeId, host);
    }
    for (const observation of this.present()) this.#observe(observation);
    if (timing !== null) {
      this.#times = raftTimesOf(timing);
      this.#emit(0, { kind: "timing-changed", timing });
    }
    if (requestsPerSecond > 0) this.#setLoad(requestsPerSecond, true);
    // The first put must follow the copied messages, which are restored in this turn.
    if (hasSteadyWrites) this.#timeline.soon(() => this.#clients.setSteadyWrites(true));
  }

  #observe(observation: Observation): void {
    if (observation.timeUs >= this.#startUs) this.#options.onObservation?.(observation);
  }

  /** Virtual time since the start, in microseconds. */
  get nowUs(): number {
    return this.#timeline.nowUs();
  }

  /** Hash of the run so far. It is the same for the same seed, node count and actions. */
  get traceHash(): string {
    return this.#trace.digest();
  }

  /** IDs of all nodes that have not been removed, whether or not they are running. */
  get nodeIds(): number[] {
    return this.#fleet.all.filter(({ retired }) => !retired).map(({ nodeId }) => nodeId);
  }

  /** The current leader's ID, or null if there is none. */
  get leaderId(): number | null {
    return leaderOf(this.#fleet)?.nodeId ?? null;
  }

  /** Returns the current state of each running node as an observation. */
  present(): Observation[] {
    return this.#fleet.all.flatMap(({ nodeId, incarnation, running }) => {
      if (running === null) return [];
      const body = { kind: "node-view", view: running.node.view() } as const;
      return [{ nodeId, incarnation, sequence: 1, timeUs: this.nowUs, body }];
    });
  }

  /**
   * Returns a copy of the cluster without the faults and settings that actions have set, or null
   * while a node has a write in flight.
   */
  copy(): ClusterCopy | null {
    const ports = { fleet: this.#fleet, timeline: this.#timeline, network: this.#network };
    return copySimulatedCluster(ports, this.#extraDelayMs);
  }

  /** Notifies observers of a new playback speed. The simulation itself is unaffected. */
  emitSpeed(speed: number, frozen: boolean): void {
    const extraDelayMs = this.#extraDelayMs;
    const { basicElections } = this.#options;
    this.#emit(0, {
      kind: "speed-changed",
      speed,
      frozen,
      ...(extraDelayMs && { extraDelayMs }),
      ...(basicElections && { basicElections }),
    });
    this.emitWaiting(frozen);
  }

  /**
   * Enables or disables batching. While it is enabled, nodes hold back observations of monotonic
   * counters until `flushBatched` is called.
   */
  setBatching(on: boolean): void {
    for (const { running } of this.#fleet.all) running?.node.setObservationBatching(on);
  }

  /** Emits batched observations for the node `only`, or for all nodes if it is omitted. */
  flushBatched(only?: number): void {
    for (const { nodeId, running } of this.#fleet.all) {
      if (only === undefined || only === nodeId) running?.node.flushObservations();
    }
  }

  /** Emits the state of all in-flight messages and timers again. */
  emitWaiting(frozen: boolean): void {
    this.#network.emitAll();
    for (const process of this.#fleet.all) {
      process.emitTimer();
      const dueUs = process.timerDueUs();
      const leftUs = dueUs === Infinity ? null : dueUs - this.nowUs;
      if (frozen && process.health === "running")
        process.running?.node.observe(createHeldReport(leftUs, this.#listDelayed(process)));
    }
  }

  /**
   * Advances virtual time to `untilUs`, running every event that is due. Once `shouldStop` returns
   * true, only the remaining events of the current instant run.
   */
  run(untilUs: number, shouldStop?: () => boolean): void {
    while (this.#timeline.step(shouldStop?.() === true ? this.nowUs : untilUs))
      this.#checkInvariants();
    this.#checkInvariants();
  }

  /** Returns the time of the next message arrival or timer, or Infinity if there is none. */
  #nextUs(): number {
    const timers = this.#fleet.all.map((process) => process.timerDueUs());
    return Math.min(this.#network.nextUs(), ...timers);
  }

  /** Completes pending disk work, and then advances to the next message arrival or timer. */
  next(): void {
    this.settle();
    const nextUs = this.#nextUs();
    if (nextUs < Infinity) this.run(nextUs);
  }

  #listDelayed({ nodeId, disk }: VirtualProcess): DelayedEvent[] {
    const events = [...disk.delayedWrites(), ...this.#network.delayedEventsTo(nodeId)];
    return events.toSorted((a, b) => a.leftUs - b.leftUs);
  }

  /** Returns the due times of the events that the UI lists, which are those of running nodes. */
  #listDueTimes(): number[] {
    const messages = this.#network.inFlightMessages();
    return this.#fleet.all
      .filter(({ health }) => health === "running")
      .flatMap((process) =>
        [
          ...messages.filter(({ envelope }) => envelope.target === process.nodeId),
          ...this.#listDelayed(process),
        ]
          .map(({ leftUs }) => this.nowUs + (leftUs ?? Infinity))
          .concat(process.timerDueUs()),
      );
  }

  /**
   * Runs the first pending events that the UI lists, and their fast disk work. Stops early if an event
   * arises meanwhile that would run unseen.
   */
  nextListed(): void {
    const firstUs = (): number => this.#listDueTimes().reduce((a, b) => Math.min(a, b), Infinity);
    const dueUs = firstUs();
    const countDue = (): number => this.#listDueTimes().filter((us) => us <= dueUs).length;
    const listedCount = countDue();
    if (dueUs < Infinity) this.run(dueUs, () => countDue() > listedCount);
    this.settle(() => Math.min(this.#nextUs(), firstUs()) - 1);
  }

  /**
   * Performs an action at the current time. `done` receives the result, immediately or when the
   * action completes. An invalid action is reported through `done` instead of throwing.
   */
  act(action: ClusterAction, done: ActionResultCallback = NO_OP): void {
    if (action.kind === "request") {
      this.ask(action.request, ({ outcome, message }) => done({ ok: outcome === "ok", message }));
      return;
    }
    const refused = (message: string): void => done({ ok: false, message });
    // A node that the action crashes or pauses could no longer report what it has held back.
    this.flushBatched();
    this.#attempt(action, () => this.#act(action, done), refused);
  }

  /** Performs a `request` action and passes its full result to `done`. */
  ask(request: ClientRequest, done: (result: RequestResult) => void = NO_OP): void {
    const action = { kind: "request", request } as const;
    const nothing = { revision: null, value: null, count: 0, nodeId: null, once: null };
    const refused = (message: string): void =>
      done({ outcome: "failed", message, tookUs: 0, ...nothing });
    this.#attempt(action, () => this.#clients.user.ask(request, done), refused);
  }

  #attempt(action: ClusterAction, go: () => void, refused: (message: string) => void): void {
    this.#recordAction(action);
    try {
      validateAction(action, this.nodeIds);
      go();
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      refused(error.message);
    }
    this.#completeWrites();
  }

  /** Completes an action's disk writes immediately, because time may be frozen. */
  #completeWrites(): void {
    const { all } = this.#fleet;
    do this.run(this.nowUs);
    while (all.filter(({ disk }) => disk.completeEarly(this.nowUs + SETTLE_US_MAX)).length > 0);
  }

  /**
   * Lets the disks finish their pending work while time is frozen, stopping before any other event
   * that is already scheduled, or at `limitUs`.
   */
  settle(limitUs = (): number => Infinity): void {
    const untilUs = Math.min(this.nowUs + SETTLE_US_MAX, this.#nextUs() - 1);
    const isBusy = (): boolean => this.#fleet.all.some((process) => process.isBusy());
    while (isBusy() && this.#timeline.step(Math.min(untilUs, limitUs()))) this.#checkInvariants();
    this.run(this.nowUs);
  }

  #act(
    action: Exclude<ClusterAction, { readonly kind: "request" }>,
    done: ActionResultCallback,
  ): void {
    if (isHostFault(action)) {
      this.#hostFaults.set(action);
      return done(ACTION_SUCCEEDED);
    }
    switch (action.kind) {
      case "link":
      case "links":
        return this.#changeLinks(() => this.#setLinks(action), done);
      case "partition":
        return this.#changeLinks(() => this.#partition(action), done);
      case "heal":
        this.#startedClients?.longLived.restoreAll();
        return this.#changeLinks(() => this.#links.heal(), done);
      case "sites":
        this.#sites.set(action);
        this.#links.sitesChanged();
        return done(ACTION_SUCCEEDED);
      case "add-node":
        return this.#members.add(action.isLegacy === true, once(done));
      case "remove-node":
        return this.#members.remove(action.nodeId, once(done));
      case "wipe":
        return this.#members.replace(action.nodeId, action.isLegacy === true, once(done));
      case "set-voters":
        return this.#members.setVoters(action.nodeIds, once(done));
      case "load":
        this.#setLoad(action.requestsPerSecond);
        return done(ACTION_SUCCEEDED);
      case "steady-writes":
        this.#clients.setSteadyWrites(action.running);
        return done(ACTION_SUCCEEDED);
      case "cancel-request":
        this.#startedClients?.user.cancel(action.requestId);
        return done(ACTION_SUCCEEDED);
      case "client":
        return this.#clients.longLived.act(action.client, done);
      case "client-fault":
        this.#clients.longLived.setFault(action.clientId, action.fault);
        return done(ACTION_SUCCEEDED);
      case "name-client":
        this.#clients.longLived.rename(action.clientId, action.name);
        return done(ACTION_SUCCEEDED);
      case "revoke-lease":
      case "compact":
        return this.#clients.maintain(action, done);
      case "step":
        return this.#step(action.step, done);
      case "timing":
        return this.#setTiming(action.timing, done);
      default: {
        const { nodeId } = action;
        return this.#processes.act({ kind: action.kind, nodeId }, done, leaderOf(this.#fleet));
      }
    }
  }

  #step(step: ManualStep, done: ActionResultCallback): void {
    if (step.what === "next") {
      this.next();
      return done(ACTION_SUCCEEDED);
    }
    if (step.what === "fire-timer") {
      this.#fleet.find(step.nodeId)?.fireTimer();
      return done(ACTION_SUCCEEDED);
    }
    if (this.#network.step(step.messageId, step.what)) return done(ACTION_SUCCEEDED);
    const message = `cannot ${step.what} the message: expected it to be on its way, but it is not`;
    done({ ok: false, message });
  }

  #setTiming(timing: RaftTiming, done: ActionResultCallback): void {
    const { copy } = this.#options;
    if (copy !== undefined && copiedClusterSettings(copy).leaseReads)
      return done({ ok: false, message: leaseReadsRefusalOf(timing) });
    this.#times = raftTimesOf(timing, this.#settings);
    this.#emit(0, { kind: "timing-changed", timing });
    for (const process of this.#fleet.all) this.#applyTiming(process);
    done(ACTION_SUCCEEDED);
  }

  /**
   * Applies the overridden Raft timing to a node. This is needed because a node always starts with
   * its configured timing.
   */
  #applyTiming(process: VirtualProcess): void {
    const times = this.#times;
    process.electionTicksMax = times?.electionTicksMax;
    if (times !== null) process.inside(({ node }) => node.setTimes(times));
  }

  #setLinks(action: ActionOf<"link" | "links">): void {
    this.#links.setAll(action.kind === "link" ? [action.link] : action.links);
    this.#network.faultsDelayRequests = action.isLegacy !== true;
  }

  #partition({ groups, isLegacy }: ActionOf<"partition">): void {
    this.#links.partition(groups);
    if (isLegacy !== true) return;
    for (const link of this.#links.links()) if (link.cut) this.#links.set({ ...link, ...CUT });
  }

  #changeLinks(change: () => void, done: ActionResultCallback): void {
    change();
    this.#network.setFaults(this.#links.links());
    done(ACTION_SUCCEEDED);
  }

  #removeNode(nodeId: number): void {
    const process = this.#fleet.find(nodeId);
    if (process === undefined) return;
    this.#processes.end(process);
    process.retired = true;
    this.#emit(nodeId, { kind: "node-removed" });
    this.#sites.forget(nodeId);
    this.#changeLinks(() => this.#links.prune(), NO_OP);
  }

  #healthChanged(nodeId: number, health: ProcessHealth): void {
    this.#trace.record(TRACE_EVENT.health, nodeId, health.length, this.nowUs);
    this.#processes.healthChanged(nodeId, health);
    const process = this.#fleet.find(nodeId);
    if (health === "running" && process !== undefined) {
      this.#timeline.soon(() => this.#applyTiming(process));
    }
    if (health !== "crashed") return;
    this.#hostFaults.processEnded(nodeId);
    const environment = { timeline: this.#timeline, rng: this.#rng };
    breakConnections(this.#fleet, nodeId, this.#network, environment);
  }

  #checkInvariants(): void {
    const { chain, checker } = this.#checkers;
    chain.advance();
    const { violations } = checker;
    if (violations.length === this.#violationsSeen) return;
    const newViolations = violations.slice(this.#violationsSeen);
    this.#violationsSeen = violations.length;
    // The nodes of a copied cluster are restored in arbitrary order, so violations reported before
    // the cluster starts are meaningless.
    if (this.nowUs < this.#startUs) return;
    for (const { invariant, explanation } of newViolations) {
      this.#emit(0, { kind: "invariant-violated", invariant, explanation });
    }
  }

  /**
   * Records an action in the trace hash. All due events run first, so the hash does not depend on
   * how time was advanced.
   */
  #recordAction(action: ClusterAction): void {
    this.run(this.nowUs);
    const fingerprint = fingerprintOf(encodeAscii(canonicalJson(action)));
    this.#trace.record(TRACE_EVENT.action, fingerprint, this.nowUs, 0);
  }

  /** Emits an observation about a node's process, or about the cluster if `nodeId` is 0. */
  #emit(nodeId: number, body: ObservationBody): void {
    const timeUs = this.nowUs;
    if (nodeId === 0) this.#sequence += 1;
    const stamp =
      nodeId === 0
        ? { nodeId, incarnation: 1, sequence: this.#sequence, timeUs }
        : { nodeId, incarnation: this.#fleet.find(nodeId)?.incarnation ?? 0, sequence: 0, timeUs };
    this.#observe({ ...stamp, body });
  }
}

/** Creates the invariant checkers for a new or copied cluster. */
function createCheckers(nodeCount: number, copy: ClusterCopy | undefined) {
  const firstIds =
    copy?.nodes.map(({ nodeId }) => nodeId) ?? Array.from({ length: nodeCount }, (_, at) => at + 1);
  const first = { index: 0, configuration: bootstrapConfiguration(firstIds) };
  const { index, configuration } = copy === undefined ? first : committedConfigurationOf(copy);
  const { voters } = configuration;
  // Skip durability checks for a copied cluster, because the durable state of its stopped nodes is
  // unknown.
  const checker = createInvariantChecker({ voters, durability: copy === undefined });
  return { firstIds, checker, chain: new ConfigurationChain(configuration, checker, index) };
}
