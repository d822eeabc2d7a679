/** Defines the services that all components of a simulation share. */
import type {
  SessionNotice,
  RecoveredState,
  startRaftNode,
  withSessions,
  StateMachine,
} from "@raftarium/node";
import type { InvariantChecker } from "@raftarium/checker";
import type { Replica, ReplicaNode, ReplicaCoordinator } from "@raftarium/state-machine/replica";
import type { Observation } from "@raftarium/observer";
import type { createRaft } from "@raftarium/raft";
import type { JobRunner } from "@raftarium/services";
import type { StateMachineObserver } from "../checks/state-machine-agreement.ts";
import type { CauseMonitor } from "../checks/monitor.ts";
import type { ConfigurationChain } from "../checks/configuration-chain.ts";
import type { FaultCounts } from "./fault-counts.ts";
import type { Timeline } from "./timeline.ts";
import type { TraceHash } from "./trace-hash.ts";

export type ProcessHealth = "starting" | "running" | "paused" | "crashed";

/**
 * Replacements that are chosen at run time, as the challenges do in a browser. A test plants a bug
 * with a patch instead (see tools/mutants).
 */
export interface Sabotage {
  /** Describes the bug. An interactive cluster reports it with the health of each node. */
  readonly description?: string;
  readonly createRaft?: typeof createRaft;
  readonly startRaftNode?: typeof startRaftNode;
  readonly withSessions?: <Result>(
    ...args: Parameters<typeof withSessions<Result>>
  ) => StateMachine<Result | SessionNotice>;
}

/** A process that is starting. */
export interface CustomMachineHost {
  readonly nodeId: number;
  readonly serverId: number;
  readonly isImpostor: boolean;
  /** Identifies the disk of the data directory. The files of the state machine are lost with it. */
  readonly disk: object;
  readonly recovered: RecoveredState;
  /** Runs a task in the process, unless it has exited. */
  readonly enter: (task: () => void) => void;
  /** Blocks the process for `us` microseconds, as the application's own code may. */
  readonly block: (us: number) => void;
}

export interface HostedMachine {
  readonly replica: Replica;
  readonly machine: StateMachine;
  readonly isDefined: boolean;
  wallMs(): number;
  onStarted(node: ReplicaNode, coordinator: ReplicaCoordinator, jobs: JobRunner | null): void;
}

/** Number of ticks that a process has counted across all its incarnations. */
export interface TickCount {
  count: number;
}

/** The node that lets a lease expire. `ledTicks` is how long it has been the leader of `term`. */
export interface Revoker {
  readonly term: number;
  readonly ledTicks: number;
  readonly ticks: TickCount;
}

/** The lessor of the leader of `term`. */
export interface LeadingLessor {
  readonly term: number;
  readonly ticks: TickCount;
  /** Returns the tick count at which the lease's TTL runs out, or null if it does not exist. */
  expiryTicksOf(id: bigint): number | null;
}

export interface Environment {
  readonly timeline: Timeline;
  readonly trace: TraceHash;
  readonly counts: FaultCounts;
  readonly checker: InvariantChecker;
  readonly chain: ConfigurationChain;
  readonly stateMachineObserver: StateMachineObserver;
  readonly sabotage: Sabotage;
  /** True for the cluster of the web UI and the lessons, and false for the fuzzer's. */
  readonly isInteractive: boolean;
  /**
   * Counts coverage points and runs the cause checks (see checks/monitor.ts). It must observe the
   * cluster from its first start.
   */
  readonly monitor?: CauseMonitor;
  /** Gives each node a custom state machine instead of the store. */
  readonly hostCustomMachine?: (host: CustomMachineHost) => HostedMachine;
  /** Receives every observation. If null, nodes produce no observations. */
  readonly observer: ((observation: Observation) => void) | null;
  /** Receives each command with which a node revokes an expired lease. */
  readonly onExpiry?: (command: Uint8Array, by: Revoker) => void;
  /** Receives the lessor of each new leader. */
  readonly onLessor?: (lessor: LeadingLessor) => void;
  /** Receives what the services log. */
  readonly log?: ((text: string) => void) | null;
  /** Called after the task of a node during which the first invariant was violated. */
  readonly onFailedStep?: ((nodeId: number) => void) | undefined;
  readonly healthChanged: (nodeId: number, health: ProcessHealth) => void;
}
