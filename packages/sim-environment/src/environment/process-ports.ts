/** Defines the dependencies and options of a virtual process. */
import type {
  Envelope,
  RaftNodeOptions,
  SessionLimits,
  NodeApi,
  SessionNotice,
  Storage,
} from "@raftarium/node";
import type { KvMachine, KvResult } from "@raftarium/kv";
import type { Rng } from "../base/rng.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import type { Environment, HostedMachine } from "../base/environment.ts";
import type { ServerIdentity } from "../base/server-identity.ts";
import type { TappedMachine } from "./taps.ts";
import type { NodeServer } from "../base/calls.ts";

/** One incarnation of a node. */
export interface RunningNode {
  readonly node: NodeApi<KvResult | SessionNotice>;
  readonly kv: KvMachine;
  readonly machine: TappedMachine<KvResult | SessionNotice>;
  readonly storage: Storage;
  readonly custom: HostedMachine | undefined;
  /** Runs a task in the process, now or after a pause, unless this incarnation has ended. */
  readonly enter: (task: () => void) => void;
  /**
   * Returns the node's server. An interactive cluster starts it at its first use, so that the web UI
   * can show an election before it has loaded the services.
   */
  server(): NodeServer;
  startedServer: NodeServer | null;
  /** Stops the node and ends its open requests, as a server does before it exits. */
  stop(): void;
}

export interface ProcessPorts extends Environment, ServerIdentity {
  readonly rng: Rng;
  readonly makeDisk: () => VirtualDisk;
  /** Returns a message of this process as the receiver's transport reports it. */
  readonly asReceived: (envelope: Envelope) => Envelope;
  readonly send: (envelope: Envelope) => void;
  readonly startServer: (running: RunningNode) => NodeServer;
  /** Called when the code under test throws. */
  readonly failed: (error: unknown) => void;
}

export type ProcessOptions = Omit<RaftNodeOptions, "incarnation"> & {
  readonly historyRevisionsMax: number;
  readonly snapshotPieceBytes: number;
  readonly wideSteps: number;
  readonly sessionLimits: SessionLimits;
  /**
   * True if the process is not the member that its ID refers to. See `VirtualProcess.isImpostor`.
   */
  readonly isImpostor: boolean;
  readonly address: string;
  /** If true, the node advertises its address to its peers. */
  readonly checksAddresses: boolean;
};
