/**
 * The interfaces through which the playground controls node processes, whether local or attached.
 */
import type { Observation } from "@raftarium/observer";
import type { NodeSpec, ProcessView } from "@raftarium/supervisor";
import type { LinkOptions } from "./node-link.ts";

/**
 * Controls node processes. `Supervisor` implements it for local nodes. Methods throw or reject for
 * an unknown node id.
 */
export interface ProcessController {
  view(nodeId: number): ProcessView;
  views(): readonly ProcessView[];
  start(nodeId: number): Promise<unknown>;
  stop(nodeId: number): Promise<void>;
  crash(nodeId: number): Promise<void>;
  pause(nodeId: number): void | Promise<void>;
  resume(nodeId: number): void | Promise<void>;
  add(spec: NodeSpec): void;
  remove(nodeId: number): void;
  close(): Promise<void>;
}

/** How to connect to an attached node and convert its observations. */
export interface AttachedLinkOptions extends LinkOptions {
  /**
   * Converts an observation to local time. Returns null for one that must not enter the merged
   * stream.
   */
  readonly convert: (observation: Observation) => Observation | null;
}

/** The hooks that a cluster of attached nodes provides. */
export interface AttachedHooks {
  readonly processes: (onChange: (view: ProcessView) => void) => ProcessController;
  readonly linkOptionsOf: (nodeId: number) => AttachedLinkOptions;
  /** Throws unless these nodes allow remote control, such as speed changes and link faults. */
  readonly requireControl: (operation: string, nodeIds: readonly number[]) => void;
  /** Clears the settings if they have expired on the nodes. Runs before any is changed or sent. */
  readonly expireSettings: () => void;
  /** Returns true if the node has reported that it does not allow remote control. */
  readonly refusesControl: (nodeId: number) => boolean;
}
