/**
 * The faults that are injected, as data: recorded, replayed, and shrunk. What can be done to real nodes,
 * too, has the words of packages/faults.
 */
import type { DiskFault, LinkView } from "@raftarium/observer";
import type { TrapPlace } from "../environment/disk-trap.ts";
import type { FaultKind } from "./swarm-settings.ts";

/** A virtual disk can have more faults than a real one. */
export interface VirtualDiskFault extends DiskFault {
  /** It accepts operations, and completes none. */
  readonly hangs?: boolean;
  /** Of a full one: there is room for so much more. */
  readonly roomBytes?: number;
}

/** One thing that the simulator does to the cluster. */
export type FaultAction = Readonly<
  | { kind: "clock"; nodeId: number; clock: { readonly rate: number } }
  | { kind: "pause" | "campaign"; nodeId: number }
  /** Leadership is handed to this node. */
  | { kind: "transfer-leadership"; nodeId: number }
  | { kind: "links"; links: readonly LinkView[] }
  | { kind: "disk"; nodeId: number; disk: VirtualDiskFault }
  /** They crash, and each starts again so long after the fault ends. */
  | { kind: "crash"; victims: readonly Readonly<{ nodeId: number; restartUs: number }>[] }
  /** This many ticks at once; below 0: the clock stands still for as many. */
  | { kind: "clock jump"; nodeId: number; ticks: number }
  /**
   * A durable bit flips, `place` (0 to 1) of the way through the durable data. A new member takes the
   * node's place.
   */
  | { kind: "bit rot"; nodeId: number; place: number; bit: number; newId: number }
  /** The node starts again with an empty directory, under its old id. */
  | { kind: "lost directory"; nodeId: number; newId: number }
  /** Each of two nodes starts again with the directory of the other. */
  | { kind: "swapped directories"; nodeIds: Pair; newIds: Pair }
  /** The node that is to join has founded a cluster of its own. */
  | { kind: "second founder"; nodeId: number }
  /** A crash amid a step of a snapshot, or of the log's segments, after `step` others. */
  | { kind: `${TrapPlace} interrupted`; nodeId: number; step: number; restartUs: number }
  /** New members get an empty disk and an id that was never used. `atOnce`: by joint consensus. */
  | ({ kind: "members" } & Wish)
  /** A copy of the node's directory, made now, is started so much later at another address. */
  | { kind: "copy"; nodeId: number; laterUs: number }
  /**
   * These nodes start again at other addresses. `corrected`: in the end all files say so; until then
   * `own`: each has only its own address there; `theirs`: they have all; `all`: everybody has.
   */
  | { kind: "move"; nodeIds: readonly number[]; corrected: "own" | "theirs" | "all" }
  /**
   * Leadership is handed to this node over slow links, so that it hears of it when its leader may have
   * given it up. From then on the leader hears others late, too, and so of its successor.
   */
  | {
      kind: "late handover";
      nodeId: number;
      handover: readonly LinkView[];
      afterwards: readonly LinkView[];
    }
>;

type Pair = readonly [number, number];

/** How the members are to change. */
export interface Wish {
  /** Ids that nobody had; their processes are started with empty disks. */
  readonly joining: readonly number[];
  readonly leaving: readonly number[];
  /**
   * True: by one joint change. False: one after the other: add a learner, promote it, then remove.
   */
  readonly atOnce: boolean;
}

export interface InjectedFault {
  /** Why it was chosen. */
  readonly fault: FaultKind;
  readonly atUs: number;
  /** When it ends. */
  readonly untilUs: number;
  /** What is done. Released programs read it by this name. */
  readonly deed: FaultAction;
}
