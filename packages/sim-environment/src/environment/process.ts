/**
 * A virtual process: a real RaftNode and real storage on a virtual disk, with its own clock. Like a
 * real process it can pause, resume, restart, and crash with the loss of unsynced writes.
 */
import { hostFaultAction } from "@raftarium/faults";
import {
  flightOf,
  foundingConfiguration,
  startPositionOf,
  type Envelope,
  type LogWrite,
  type MembershipSettings,
  type NodeImage,
  type RaftOptions,
  type Storage,
  type Waiting,
} from "@raftarium/node";
import type {
  Configuration,
  ConfigurationChange,
  Identities,
  RecoveredState,
} from "@raftarium/raft";
import { HOST_FAULTS } from "@raftarium/observer";
import type { NodeCauseMonitor } from "../checks/monitor.ts";
import { ProcessEventBacklog } from "./backlog.ts";
import type { ConfigurationAt } from "../checks/configuration-chain.ts";
import type { TickCount, ProcessHealth } from "../base/environment.ts";
import { bootstrappedFiles, loadFounders, NO_FOUNDING_FILES } from "./founding-files.ts";
import type { VirtualFoundingFiles } from "./founding-files.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import type { ProcessOptions, ProcessPorts, RunningNode } from "./process-ports.ts";
import { configurationOf, startNode } from "./running-node.ts";
import { decodeAscii, encodeAscii } from "../base/text.ts";
import { TRAP_TARGETS } from "./disk-trap.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import type { ServerIdentity } from "../base/server-identity.ts";
import { injectHostFault } from "../base/host-faults.ts";

/**
 * Outcome of a membership change: committed, permanently rejected, or retryable (which includes an
 * unknown outcome).
 */
export type MembershipChangeResult = "done" | "invalid" | "not now";

/**
 * Longest time that a node may block: one heartbeat interval. Beyond it, peers may consider it
 * dead.
 */
const BLOCKED_MS_MAX = 50;

export class VirtualProcess implements ServerIdentity {
  readonly nodeId: number;
  readonly serverId: number;
  readonly serverIdAt: ServerIdentity["serverIdAt"];
  /**
   * True if another copy of this member's data directory, not this one, is the member according to
   * the committed configuration.
   */
  isCopy = false;
  health: ProcessHealth = "crashed";
  readonly #options: ProcessOptions;
  readonly #ports: ProcessPorts;
  /** Number of times that the process has been started. */
  incarnation = 0;
  /** The term and the last log index that the last start recovered. */
  started = { term: 0, index: 0 };
  /** The node, or null while the process is starting or crashed. */
  running: RunningNode | null = null;
  #backlog: ProcessEventBacklog;
  /** The callbacks that tell the open connections of an exit. */
  #connections = new Set<() => void>();
  /** True once the process has been blocked, or its clock has run at another rate. */
  wasClockDisturbed = false;
  #clockRate = 1;
  #pausedAtUs = 0;
  #monitor: NodeCauseMonitor | null = null;
  nextTickUs = 0;
  /** The longest election timeout, if an action has replaced the configured one. */
  electionTicksMax: number | undefined;
  readonly ticks: TickCount = { count: 0 };
  /** In-memory state dump that the next start restores, in addition to the disk. */
  #stateDump: NodeImage | null = null;
  /** Number of upcoming ticks to skip after a backward clock jump. */
  #ticksToSkip = 0;
  /**
   * True if the process is permanently stopped, because it was removed or its data was rejected.
   */
  retired = false;
  /**
   * True if the process uses a node ID without that member's data, for example after losing its
   * data directory. It is not a member, and its votes and acknowledgments must not count.
   */
  isImpostor: boolean;
  /** The node's active configuration, or its last one if the node is not running. */
  configuration: ConfigurationAt;
  /** The disk that holds the node's data directory. */
  disk: VirtualDisk;
  /** The address on which the process listens. */
  address: string;
  /** The process's configuration file. Without an entry of its own, it listens on all interfaces. */
  file: MembershipSettings;
  /** The data directory's files that determine the founders. */
  founders: VirtualFoundingFiles;
  /** True if the next start has `--force-move`. */
  forcesMove = false;
  /** True if the last start had it. */
  #wasForced = false;
  /**
   * The members' directory IDs that the node was last seen to have both committed and stored
   * durably.
   */
  #storedDirectories: Identities["directories"] = {};
  #appendAtStart: ((recovered: RecoveredState) => Omit<LogWrite, "sync">) | null = null;

  constructor(options: ProcessOptions, ports: ProcessPorts) {
    this.nodeId = options.raft.id;
    this.serverId = ports.serverId;
    this.serverIdAt = ports.serverIdAt;
    this.configuration = { index: 0, configuration: options.raft.initialConfiguration };
    this.isImpostor = options.isImpostor;
    this.#options = options;
    this.#ports = ports;
    this.#backlog = this.#newBacklog();
    this.disk = ports.makeDisk();
    this.address = options.address;
    // A founder's directory is in the state that `--bootstrap` leaves.
    const { addresses, voters } = options.raft.initialConfiguration;
    const peers = { ...addresses, [this.nodeId]: this.address };
    this.file = { peers, join: voters.length === 0, bootstrap: false };
    this.founders = bootstrappedFiles(addresses);
  }

  /** The configuration with which the node starts if its log has none. */
  get initialConfiguration(): Configuration {
    return this.#options.raft.initialConfiguration;
  }

  /** Returns the node's options that depend on its configuration file. */
  addressOptions(recovered: RecoveredState): Partial<RaftOptions> {
    const { address, file, forcesMove } = this;
    this.#wasForced = forcesMove;
    this.forcesMove = false;
    const { founders, files } = loadFounders(file, this.founders, recovered);
    this.founders = files;
    return {
      address: this.nodeId in file.peers ? address : address.slice(address.indexOf(":")),
      configuredAddresses: file.peers,
      forcesMove,
      initialConfiguration: foundingConfiguration(founders),
      bootstrap: file.bootstrap,
    };
  }

  /** Changes the configuration file or the command line, and restarts the process if it is running. */
  editFile(changes: Partial<MembershipSettings>, forcesMove = false): void {
    const edited = { ...this.file, ...changes };
    const isSame = JSON.stringify(edited) === JSON.stringify(this.file);
    if (isSame && !forcesMove && !this.#wasForced) return;
    const isStopped = this.health === "crashed";
    this.kill();
    this.file = edited;
    this.forcesMove = forcesMove;
    if (!isStopped) this.start();
  }

  /**
   * Schedules a log write that the next start performs before it starts the node. This simulates an
   * offline command, such as disaster recovery.
   */
  appendAtStart(writeOf: (recovered: RecoveredState) => Omit<LogWrite, "sync">): void {
    this.#appendAtStart = writeOf;
  }

  start(): void {
    if (this.health !== "crashed" || this.retired) return;
    this.incarnation += 1;
    this.#setHealth("starting");
    const { disk, incarnation } = this;
    const enter = (task: () => void): void => this.#enter(incarnation, task, undefined);
    const { monitor: run } = this.#ports;
    const monitor = run === undefined || this.isImpostor ? null : run.forNode(this.nodeId, this);
    this.#monitor = monitor;
    enter(() => {
      disk.open(
        this.nodeId,
        monitor,
        enter,
        (storage) => {
          this.configuration = configurationOf(storage.recovered, this.initialConfiguration);
          if (this.#appendAtStart === null) return this.#startNode(storage, monitor, enter);
          storage.persist({ ...this.#appendAtStart(storage.recovered), sync: true }, () => {
            this.#appendAtStart = null;
            this.#ports.timeline.soon(() => {
              this.kill();
              this.start();
            });
          });
        },
        (isPermanent) => this.#exit(incarnation, isPermanent),
      );
    });
  }

  #startNode(
    storage: Storage,
    monitor: NodeCauseMonitor | null,
    enter: (task: () => void) => void,
  ): void {
    const { rng } = this.#ports;
    const { incarnation } = this;
    this.started = startPositionOf(storage.recovered);
    const image = this.#stateDump;
    this.#stateDump = null;
    startNode(this.#options, this.#ports, this, { storage, monitor, image, enter }, (running) => {
      this.running = running;
      this.#setHealth("running");
      this.#observe();
      const clock = running.startedServer?.clock;
      if (clock) clock.setRate(this.#clockRate);
      else if (image === null)
        this.#scheduleTick(incarnation, rng.integer(0, this.#options.tickUs));
    });
  }

  /** An impostor or a copy is not part of the observed cluster, so it emits no observations. */
  #observe(): void {
    const { observer } = this.#ports;
    if (observer === null || this.running === null || this.isImpostor || this.isCopy) return;
    const { node } = this.running;
    node.setObserver(observer);
    node.observe({ kind: "node-view", view: node.view() });
  }

  /** Makes this copy act as the member in place of the original process. */
  adopt(): void {
    this.isCopy = false;
    this.#observe();
  }

  /**
   * Makes this process take over the incarnation number of another process, and optionally its
   * in-memory state dump. Must be called before the first start.
   */
  inherit(incarnation: number, image: NodeImage | null): void {
    this.#stateDump = image;
    this.incarnation = image === null ? incarnation : incarnation - 1;
  }

  /** Starts the clock of a process that was restored from a state dump. */
  startClock(tickLeftUs: number): void {
    this.#scheduleTick(this.incarnation, tickLeftUs);
    this.emitTimer();
  }

  #scheduleTick(incarnation: number, delayUs: number): void {
    const { timeline } = this.#ports;
    const onLost = (): void => this.running?.node.reportLostTime();
    const tick = (): void => {
      if (this.incarnation !== incarnation || this.health === "crashed") return;
      if (this.#ticksToSkip > 0) this.#ticksToSkip -= 1;
      else if (this.#backlog.isBlocked) this.#backlog.pushTick(() => this.#tick(), onLost);
      else if (this.health === "running") this.#tick();
      schedule(Math.round(this.#options.tickUs / this.#clockRate));
    };
    const schedule = (afterUs: number): void => {
      this.nextTickUs = timeline.nowUs() + afterUs;
      timeline.after(afterUs, tick);
    };
    schedule(delayUs);
  }

  #tick(): void {
    this.inside(this.#tickNode);
  }

  readonly #tickNode = (running: RunningNode): void => {
    running.node.tick();
    this.ticks.count += 1;
    if (running.startedServer !== null || running.kv.leases().wereUsed) running.server().tick();
  };

  /**
   * Blocks the process for `us` microseconds, and reports a violation if it blocks for too long.
   */
  occupy(us: number): void {
    const ms = this.block(us) / 1000;
    if (ms <= BLOCKED_MS_MAX || this.isImpostor) return;
    const detail = `blocks its event loop for ${ms} ms: expected at most ${BLOCKED_MS_MAX} ms`;
    createViolationReporter(this.#ports.checker, this.nodeId)("no time lost", detail);
  }

  /** Blocks the process for `us` more microseconds. Returns the total remaining blocked time. */
  block(us: number): number {
    this.wasClockDisturbed = true;
    return this.#backlog.occupy(us);
  }

  get clockUs(): number {
    return this.#backlog.clockUs;
  }

  #newBacklog(): ProcessEventBacklog {
    return new ProcessEventBacklog(this.#ports.timeline, (task) => this.#run(task, undefined));
  }

  /**
   * Guards every call into the code under test. Drops the call after a crash, and queues it while
   * the process is paused or busy.
   */
  #enter<Argument>(
    incarnation: number,
    task: (argument: Argument) => void,
    argument: Argument,
  ): void {
    if (this.incarnation !== incarnation || this.health === "crashed") return;
    if (this.#backlog.isBlocked) this.#backlog.push(() => task(argument));
    else this.#run(task, argument);
  }

  #run<Argument>(task: (argument: Argument) => void, argument: Argument): void {
    const { violations } = this.#ports.checker;
    const hadViolation = violations.length > 0;
    try {
      task(argument);
    } catch (error) {
      this.#ports.failed(error);
    }
    if (!hadViolation && violations.length > 0 && !this.isImpostor)
      this.#ports.onFailedStep?.(this.nodeId);
  }

  /** Exits the process without a power loss, so the disk keeps all writes. */
  #exit(incarnation: number, isPermanent: boolean): void {
    if (this.incarnation !== incarnation || this.health === "crashed") return;
    this.retired ||= isPermanent;
    this.#onExit();
    this.disk.kill();
  }

  crash(): void {
    if (this.health === "crashed") return;
    if (this.health === "starting") {
      this.#ports.monitor?.probes.reach("a node crashes during recovery", this.nodeId);
    }
    this.#onExit();
    this.disk.crash();
  }

  stopNode(): void {
    this.inside((running) => running.stop());
  }

  /** Simulates SIGKILL. The host keeps power, so the disk keeps all writes. */
  kill(): void {
    this.#exit(this.incarnation, false);
  }

  #onExit(): void {
    this.#recordDirectories();
    this.#setHealth("crashed");
    this.running = null;
    this.#backlog.drop();
    this.#backlog = this.#newBacklog();
    const connections = this.#connections;
    this.#connections = new Set();
    for (const broken of connections) broken();
  }

  pause(): void {
    if (this.health !== "running") return;
    this.#setHealth("paused");
    this.wasClockDisturbed = true;
    this.#backlog.isPaused = true;
    this.#pausedAtUs = this.#ports.timeline.nowUs();
  }

  resume(): void {
    if (this.health !== "paused") return;
    this.#setHealth("running");
    this.#backlog.isPaused = false;
    const pausedUs = this.#ports.timeline.nowUs() - this.#pausedAtUs;
    if (this.#monitor !== null) this.#monitor.pausedTicks += pausedUs / this.#options.tickUs;
    this.#backlog.drain();
  }

  /**
   * Delivers a message and calls `taken` once the node reads it. Returns false if no node is
   * running.
   */
  deliver(envelope: Envelope, taken: () => void): boolean {
    if (this.running === null) return false;
    this.inside(({ node }) => {
      taken();
      if (this.#ports.observer !== null) {
        node.observe({ kind: "message-received", ...flightOf(envelope) });
      }
      node.receive(envelope);
    });
    return true;
  }

  /**
   * Runs `task` in the process, now or after a pause. The task is dropped if the process exits
   * first.
   */
  inside(task: (running: RunningNode) => void): void {
    if (this.running !== null) this.#enter(this.incarnation, task, this.running);
  }

  /**
   * Opens a connection, and calls `broken` if the process exits. Returns a function that
   * closes it, or null if the process does not accept connections.
   */
  connect(broken: () => void): (() => void) | null {
    if (this.running === null || this.isImpostor) return null;
    this.#connections.add(broken);
    return () => void this.#connections.delete(broken);
  }

  /**
   * Reads a key at a revision from the local store, along with the applied index. Returns null if
   * the node is unavailable.
   */
  readAtRevision(key: string, revision: number): { index: number; text: string } | null {
    if (this.health !== "running" || this.running === null || this.isImpostor) return null;
    const result = this.running.kv.range({ kind: "range", key: encodeAscii(key), revision });
    const found = result.ok ? result.response.kvs[0] : undefined;
    const text = result.ok
      ? found === undefined
        ? "nothing"
        : decodeAscii(found.value)
      : result.message;
    return { index: this.running?.machine.appliedIndex ?? 0, text };
  }

  /** Emits the current state of the node's timer. */
  emitTimer(): void {
    if (this.health !== "running") return;
    this.running?.node.setTickUs(Math.round(this.#options.tickUs / this.#clockRate));
  }

  setClockRate(rate: number): void {
    this.#clockRate = rate;
    this.wasClockDisturbed ||= rate !== 1;
    this.inside(({ startedServer }) => startedServer?.clock?.setRate(rate));
    this.emitTimer();
  }

  /**
   * Returns the time of the next election timeout or heartbeat, or Infinity if no timer is running.
   */
  timerDueUs(): number {
    const ticks = this.#waitsFor()?.timerTicks ?? null;
    if (ticks === null) return Infinity;
    return this.nextTickUs + (ticks - 1) * Math.round(this.#options.tickUs / this.#clockRate);
  }

  /** Advances the clock so that the election or heartbeat timer fires now. */
  fireTimer(): void {
    this.jumpClock(this.#waitsFor()?.timerTicks ?? 0);
  }

  /** Returns true if the process is starting or has pending disk or state machine work. */
  isBusy(): boolean {
    return this.health === "starting" || this.#waitsFor()?.writes === true;
  }

  #waitsFor(): Waiting | undefined {
    return this.health === "running" ? this.running?.node.waitsFor() : undefined;
  }

  /** Returns true if the node is running and has detected that its disk is full. */
  isDiskFull(): boolean {
    return this.running?.storage.stats().writable === false;
  }

  /** Restarts the process with the given data directory, or with an empty one. */
  loseDirectory(found?: VirtualDisk): void {
    this.crash();
    this.isImpostor = true;
    this.disk = found ?? this.#ports.makeDisk();
    // With `bootstrap: false` the node would refuse to start, which tests nothing.
    this.file = { ...this.file, bootstrap: true };
    this.founders = NO_FOUNDING_FILES;
    this.configuration = { index: 0, configuration: this.initialConfiguration };
    this.start();
  }

  /** Returns true if the node has durably stored a committed entry with a member's directory ID. */
  knowsDirectory(nodeId: number): boolean {
    this.#recordDirectories();
    return nodeId in this.#storedDirectories;
  }

  #recordDirectories(): void {
    const status = this.running?.node.status();
    if (status === undefined) return;
    if (Math.min(status.durableIndex, status.commitIndex) < status.configurationIndex) return;
    this.#storedDirectories = status.configuration.identities?.directories ?? {};
  }

  /** Stops the process permanently. */
  retire(): void {
    this.retired = true;
    this.crash();
  }

  /** Clears the host faults, and runs the process even if it was paused or retired. */
  revive(): void {
    this.retired = false;
    for (const fault of HOST_FAULTS) injectHostFault(this, hostFaultAction(fault, this.nodeId));
    this.disk.endSlowReads();
    this.start();
    this.resume();
    for (const target of TRAP_TARGETS) this.disk.trap.set(target, 0, null);
  }

  /** Delivers `ticks` ticks at once. A negative value skips that many ticks instead. */
  jumpClock(ticks: number): void {
    const clock = this.running?.startedServer?.clock;
    if (ticks < 0 && clock) {
      const { enter } = this.running!;
      this.wasClockDisturbed = true;
      enter(() => clock.setRate(0));
      const resume = (): void => enter(() => clock.setRate(this.#clockRate));
      this.#ports.timeline.after(-ticks * this.#options.tickUs, resume);
    } else if (ticks < 0) this.#ticksToSkip = -ticks;
    for (let count = 0; count < ticks && this.health === "running"; count += 1) this.#tick();
  }

  changeMembers(change: ConfigurationChange, done: (result: MembershipChangeResult) => void): void {
    this.inside(({ node }) =>
      node.changeConfiguration(change, (outcome) => {
        const isInvalid = outcome.kind === "refused" && outcome.reason === "invalid";
        done(outcome.kind === "applied" ? "done" : isInvalid ? "invalid" : "not now");
      }),
    );
  }

  /** Returns the node's current term, or 0 if it is not running. */
  term(): number {
    return this.running?.node.basicStatus().term ?? 0;
  }

  isLeader(): boolean {
    return this.running !== null && this.running.node.basicStatus().role === "leader";
  }

  /** Returns the node's applied index, or -1 if it is not running. */
  appliedIndex(): number {
    return this.running?.node.basicStatus().appliedIndex ?? -1;
  }

  #setHealth(health: ProcessHealth): void {
    this.health = health;
    if (!this.isCopy) this.#ports.healthChanged(this.nodeId, health);
  }
}
