/**
 * Applies the speed, freeze and fault settings that a playground or an attached controller sends.
 */
import { isDeepStrictEqual } from "node:util";
import type { FaultyDisk } from "@raftarium/disk";
import { FaultError, leaseReadsRefusalOf, type RaftTiming } from "@raftarium/faults";
import { NO_HOST_FAULTS, type HostFaults, type LinkView } from "@raftarium/observer";
import type { NodeApi, RaftTimes, Storage } from "@raftarium/node";
import type { GateSettings, LinkGate } from "@raftarium/transport";
import type { ClientGate } from "../client-gate/gate.ts";
import { dumpState, type StateDumpOptions } from "./state-dump.ts";
import type { ObservationHub } from "./observation-hub.ts";
import { NodeStepper } from "./stepping.ts";
import type { TickSource } from "@raftarium/services";

/** The interval of the stall check. It is long because each check wakes an idle node. */
const STALL_CHECK_INTERVAL_MS = 300;
/** A gap of this length between two stall checks means that the process was suspended. */
const STALL_MS_MIN = STALL_CHECK_INTERVAL_MS + 450;
/**
 * After the process was suspended, the previous settings are restored if the playground sends no
 * new ones within this time.
 */
const STALL_GRACE_MS = 2000;
/**
 * Settings from an attached controller expire unless they are sent again within this time, so that
 * a cluster does not stay frozen when the controller disappears.
 */
const SETTINGS_TTL_MS = 10_000;

export interface NodeSettings extends HostFaults, GateSettings {
  /** Overrides the configured Raft timing unless it is null. */
  readonly timing: RaftTiming | null;
}

export interface NodeControlsOptions {
  readonly config: StateDumpOptions["config"] & {
    readonly id: number;
    readonly features: { readonly leaseReads: boolean };
  };
  /** Converts a timing to the core's settings. Null stands for the configured timing. */
  readonly toRaftTimes: (timing: RaftTiming | null) => RaftTimes;
  readonly node: NodeApi<never>;
  readonly ticks: TickSource;
  readonly gate: LinkGate;
  /** Undefined unless a playground started this node. */
  readonly clientGate: ClientGate | undefined;
  readonly disk: FaultyDisk;
  readonly storage: Pick<Storage, "measureSpace">;
  readonly hub: ObservationHub;
  readonly log: { info(fields: object, text: string): void; warn(text: string): void };
  /** True if a playground started this node. The node then exits with it. */
  readonly playground: boolean;
}

/** A node stays frozen until the playground sends its first settings. */
const INITIAL_SETTINGS: NodeSettings = {
  speed: 1,
  frozen: true,
  links: [],
  ...NO_HOST_FAULTS,
  timing: null,
};
const NO_FAULTS: NodeSettings = { ...INITIAL_SETTINGS, frozen: false };

export class NodeControls {
  readonly #options: NodeControlsOptions;
  readonly stepping: NodeStepper;
  readonly #stallCheckTimer = setInterval(() => this.checkStall(), STALL_CHECK_INTERVAL_MS).unref();
  /** The functions that start the fsyncs which a slow disk holds back. */
  readonly #delayedSyncs = new Set<() => void>();
  #lastStallCheckMs = performance.now();
  #settings = INITIAL_SETTINGS;
  #stallGraceTimer: NodeJS.Timeout | null = null;
  #expiryTimer: NodeJS.Timeout | null = null;

  constructor(options: NodeControlsOptions) {
    this.#options = options;
    this.stepping = new NodeStepper({
      ...options,
      leaseReads: options.config.features.leaseReads,
      isFrozen: () => this.frozen,
      isDiskDelayed: () => this.#delayedSyncs.size > 0,
    });
  }

  get speed(): number {
    return this.#settings.speed;
  }

  get timing(): RaftTiming | null {
    return this.#settings.timing;
  }

  get clientGate(): ClientGate | undefined {
    return this.#options.clientGate;
  }

  get frozen(): boolean {
    return this.#settings.frozen;
  }

  /** Returns true if the link from `source` is cut for all message kinds. */
  isCut(source: number): boolean {
    return this.#settings.links.some(
      (link: LinkView) => link.source === source && link.cut && link.messageKinds.length === 0,
    );
  }

  /** See `LinkGate.relay`. */
  relay(kind: "request" | "response", source: number, deliver: () => void): void {
    this.#options.gate.relay(kind, source, deliver);
    this.stepping.reportTimer();
  }

  /** Starts an fsync after a cluster time, so that a slow disk is slow in frozen time too. */
  delaySync(delayMs: number, sync: () => void): void {
    const start = (): void => {
      if (this.#delayedSyncs.delete(start)) sync();
    };
    this.#delayedSyncs.add(start);
    this.#options.gate.delay({ kind: "write", source: this.#options.config.id }, delayMs, start);
    this.stepping.reportTimer();
  }

  configure(settings: NodeSettings): void {
    if (this.#stallGraceTimer !== null) clearTimeout(this.#stallGraceTimer);
    this.#stallGraceTimer = null;
    this.#setTimes(settings.timing);
    this.#settings = settings;
    this.#apply(settings);
    this.stepping.reportTimer(true);
    if (this.#options.playground) return;
    if (this.#expiryTimer !== null) clearTimeout(this.#expiryTimer);
    this.#expiryTimer = isDeepStrictEqual(settings, NO_FAULTS)
      ? null
      : setTimeout(() => {
          this.#options.log.warn(
            "the attached controller stopped responding; removing injected faults and restoring real time",
          );
          this.reset();
        }, SETTINGS_TTL_MS);
  }

  /** Restores real time and removes all injected faults. */
  reset(): void {
    this.configure(NO_FAULTS);
  }

  campaign(endedTerm: number | null): void {
    this.#options.node.campaign(endedTerm);
    this.stepping.reportTimer();
  }

  transferLeadership(nodeId: number): void {
    this.#options.node.transferLeadership(nodeId);
  }

  takeSnapshot(): void {
    this.#options.node.requestSnapshot();
  }

  copy(): string {
    return dumpState(this.#options);
  }

  /**
   * Detects that the process was suspended (by SIGSTOP or a sleeping host) from the time since the
   * last check. Call this before delivering a message too, because sockets may be read before any
   * timer fires.
   */
  checkStall(): void {
    const nowMs = performance.now();
    const stalledMs = nowMs - this.#lastStallCheckMs;
    this.#lastStallCheckMs = nowMs;
    if (stalledMs >= STALL_MS_MIN) this.#stall(stalledMs);
  }

  stop(): void {
    // The storage waits for its fsyncs when it closes, and cluster time ends here.
    this.#options.disk.set({ ...this.#options.disk.fault, delayMs: 0 });
    for (const start of this.#delayedSyncs) start();
    clearInterval(this.#stallCheckTimer);
    if (this.#stallGraceTimer !== null) clearTimeout(this.#stallGraceTimer);
    if (this.#expiryTimer !== null) clearTimeout(this.#expiryTimer);
  }

  #setTimes(timing: RaftTiming | null): void {
    const { config, node, toRaftTimes } = this.#options;
    const wanted = toRaftTimes(timing);
    const current = toRaftTimes(this.#settings.timing);
    if (isDeepStrictEqual(wanted, current)) return;
    if (config.features.leaseReads) throw new FaultError(leaseReadsRefusalOf(timing));
    node.setTimes(wanted);
  }

  #apply(settings: NodeSettings): void {
    this.#options.gate.configure(settings);
    this.#options.disk.set(settings.disk);
    if (settings.disk.full) this.#options.storage.measureSpace?.();
    this.#options.ticks.set(settings.speed, settings.frozen, settings.clockRate);
  }

  /**
   * Freezes the node after its process was suspended, because the speed and the link faults may
   * have changed meanwhile. Messages are held until the playground has seen the node's new state
   * and sent the current settings.
   */
  #stall(stalledMs: number): void {
    if (!this.#options.playground || this.#stallGraceTimer !== null || this.#settings.frozen)
      return;
    this.#options.log.info(
      { stoodMs: Math.round(stalledMs) },
      "the process was suspended; waiting for settings from the playground",
    );
    this.#apply({ ...this.#settings, frozen: true });
    this.#stallGraceTimer = setTimeout(() => this.configure(this.#settings), STALL_GRACE_MS);
    this.#options.hub.refresh();
  }
}
