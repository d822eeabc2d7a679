/** What a virtual process is made with. */
import type { Envelope, RaftNodeOptions, SessionLimits } from "@raftarium/node";
import type { Chance } from "../base/rng.ts";
import type { ServingPorts } from "./serving.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import type { World } from "../base/environment.ts";

export interface ProcessPorts extends World {
  readonly chance: Chance;
  readonly makeDisk: () => VirtualDisk;
  readonly send: (envelope: Envelope) => void;
  readonly passOn: ServingPorts["passOn"];
  /** Something in the code under test threw. */
  readonly failed: (error: unknown) => void;
}

export type ProcessOptions = Omit<RaftNodeOptions, "incarnation"> & {
  readonly historyRevisionsMax: number;
  readonly snapshotPieceBytes: number;
  readonly retryUs: number;
  readonly wideSteps: number;
  readonly sessionLimits: SessionLimits;
  /** It founded a cluster of its own: see `VirtualProcess`. */
  readonly stranger: boolean;
  readonly address: string;
  /** It sends others its address. */
  readonly checksAddresses: boolean;
};
