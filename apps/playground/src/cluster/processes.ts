/** Who runs the nodes' processes, and what can be done to them there. */
import type { Observation } from "@raftarium/observer";
import type { NodeSpec, ProcessView } from "@raftarium/supervisor";
import type { LinkOptions } from "./node-link.ts";

/** A supervisor is one. Each method that names a node throws, or rejects, if there is no such node. */
export interface Processes {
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

/** How a node that others started is reached, and understood. */
export interface Way extends LinkOptions {
  /** null: it was meant for us alone. */
  readonly read: (observation: Observation) => Observation | null;
}

/** Nodes that others started. */
export interface Attached {
  readonly processes: (onChange: (view: ProcessView) => void) => Processes;
  readonly wayTo: (nodeId: number) => Way;
  /** Throws unless these nodes may be slowed and cut off from here. */
  readonly requireControl: (what: string, nodeIds: readonly number[]) => void;
}
