/** Defines the dependencies and options of a virtual process. */
import type { Envelope, RaftNodeOptions, SessionLimits } from "@raftarium/node";
import type { Rng } from "../base/rng.ts";
import type { RequestHandlerPorts } from "./request-handler.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import type { Environment } from "../base/environment.ts";
import type { ServerIdentity } from "../base/server-identity.ts";

export interface ProcessPorts extends Environment, ServerIdentity {
  readonly rng: Rng;
  readonly makeDisk: () => VirtualDisk;
  /** Returns a message of this process as the receiver's transport reports it. */
  readonly asReceived: (envelope: Envelope) => Envelope;
  readonly send: (envelope: Envelope) => void;
  readonly forward: RequestHandlerPorts["forward"];
  /** Called when the code under test throws. */
  readonly failed: (error: unknown) => void;
}

export type ProcessOptions = Omit<RaftNodeOptions, "incarnation"> & {
  readonly historyRevisionsMax: number;
  readonly snapshotPieceBytes: number;
  readonly retryUs: number;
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
