/**
 * The state that the cause checks of one run share. A cause check verifies that a node had the
 * evidence for a decision at the moment it decided, such as the quorum behind a read. It therefore
 * fails the first time that faulty code runs, even if no client could have noticed.
 */
import type { InvariantChecker, Violation } from "@raftarium/checker";
import type { KvResult } from "@raftarium/kv";
import type { Envelope, NodeApi, SessionNotice, StateMachine } from "@raftarium/node";
import type { Raft, RaftOptions } from "@raftarium/raft";
import type { StorageOptions } from "@raftarium/storage";
import type { MemoryDisk } from "@raftarium/storage/testing";
import type { Rng } from "../base/rng.ts";
import type { ServerIdentity } from "../base/server-identity.ts";
import { Probes, type Probe } from "../base/probes.ts";
import type { Timeline } from "../base/timeline.ts";
import { ProposalLedger } from "./proposal-ledger.ts";

export interface RecoveryCheckPorts {
  readonly monitor: NodeCauseMonitor;
  /** An RNG that nothing else uses, so that the check does not change the run. */
  readonly rng: Rng;
  readonly options: Omit<StorageOptions, "disk" | "onFatal">;
}

/**
 * The entry points of the cause checks. The simulated environment calls them through a monitor
 * instead of importing them, so that the web UI, whose cluster has no monitor, does not download
 * their code.
 */
export interface CauseChecks {
  monitorCore(raft: Raft, options: RaftOptions, monitor: NodeCauseMonitor): Raft;
  monitorNode<Result>(node: NodeApi<Result>, monitor: NodeCauseMonitor): void;
  monitorSnapshots<Result>(
    machine: StateMachine<Result>,
    appliedIndex: () => number,
    monitor: NodeCauseMonitor,
  ): StateMachine<Result>;
  checkRecovery(original: MemoryDisk, ports: RecoveryCheckPorts): void;
}

export interface CauseMonitorOptions {
  readonly checks: CauseChecks;
  readonly checker: InvariantChecker;
  readonly timeline: Timeline;
  /**
   * If true, violations are discarded. Coverage points are still recorded, so the run is unchanged.
   */
  readonly isMuted: boolean;
  /** If set, this is called for each needless resend, which is then no violation. */
  readonly onResend: (() => void) | null;
  /** Receives the result of each command that a node applies. */
  readonly onResult: (nodeId: number, index: number, result: KvResult | SessionNotice) => void;
}

export class CauseMonitor {
  readonly checks: CauseChecks;
  readonly checker: InvariantChecker;
  readonly timeline: Timeline;
  readonly onResult: CauseMonitorOptions["onResult"];
  readonly onResend: CauseMonitorOptions["onResend"];
  readonly probes = new Probes();
  readonly proposals: ProposalLedger;
  /** The messages sent by processes that are not the member whose ID they use. */
  readonly impostorEnvelopes = new Set<Envelope>();
  /** The IDs of each node's ReadIndex requests, across its restarts. */
  readonly readIndexIds = new Map<number, Set<number>>();
  /** The first snapshot that any node produced after applying each index. */
  readonly snapshots = new Map<number, { readonly nodeId: number; readonly bytes: Uint8Array }>();
  /** The latest time at which a linearizable read began that has succeeded since. */
  confirmedReadUs = 0;
  readonly #isMuted: boolean;

  constructor({ checks, checker, timeline, isMuted, onResend, onResult }: CauseMonitorOptions) {
    this.checks = checks;
    this.checker = checker;
    this.timeline = timeline;
    this.onResult = onResult;
    this.onResend = onResend;
    this.#isMuted = isMuted;
    this.proposals = new ProposalLedger(checker);
  }

  forNode(nodeId: number, server: ServerIdentity): NodeCauseMonitor {
    return new NodeCauseMonitor(this, nodeId, server);
  }

  report(violation: Violation): void {
    if (!this.#isMuted) this.checker.report(violation);
  }
}

/** One node's view of the run's `CauseMonitor`, used by that node's cause checks. */
export class NodeCauseMonitor {
  readonly checks: CauseChecks;
  readonly run: CauseMonitor;
  readonly nodeId: number;
  /** The ID under which the invariant checker knows this process. */
  readonly serverId: number;
  readonly serverIdAt: ServerIdentity["serverIdAt"];
  /** The message that the node is processing, or the last one that it processed. */
  envelope: Envelope | null = null;
  /** The time for which the process has been paused since its core's last step, in ticks. */
  pausedTicks = 0;

  constructor(run: CauseMonitor, nodeId: number, { serverId, serverIdAt }: ServerIdentity) {
    this.checks = run.checks;
    this.run = run;
    this.nodeId = nodeId;
    this.serverId = serverId;
    this.serverIdAt = serverIdAt;
  }

  /** Reports a violation. The text is prefixed with "node N", so it should begin with a verb. */
  fail(invariant: Violation["invariant"], detail: string): void {
    const { nodeId, serverId } = this;
    this.run.report({ invariant, explanation: `node ${serverId} ${detail}`, nodeIds: [nodeId] });
  }

  reach(probe: Probe): void {
    this.run.probes.reach(probe, this.nodeId);
  }
}
