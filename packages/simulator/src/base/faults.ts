/**
 * Represents injected faults as plain data, so they can be recorded, replayed and shrunk. Faults
 * that also apply to real nodes use the types of packages/faults.
 */
import type { LinkView } from "@raftarium/observer";
import type { TrapTarget } from "@raftarium/sim-environment/environment/disk-trap";
import type { Probe } from "@raftarium/sim-environment/base/probes";
import type { FaultKind } from "@raftarium/sim-environment/base/swarm-settings";
import type { VirtualHostFaultAction } from "@raftarium/sim-environment/base/host-faults";

/**
 * One action of the nemesis: an action that any cluster accepts, or one that needs control over the
 * environment.
 */
export type FaultAction = SharedAction | VirtualHostFaultAction | SimulatorAction;

/** These are spelled out, because the published types must not depend on the schema's library. */
type SharedAction = Readonly<
  | { kind: "links"; links: readonly LinkView[] }
  | { kind: "pause" | "campaign"; nodeId: number }
  | { kind: "transfer-leadership"; nodeId: number }
>;

type SimulatorAction = Readonly<
  /** Crashes the nodes in `victims`. Each restarts `restartUs` after the fault ends. */
  | {
      kind: "crash";
      victims: readonly Readonly<{ nodeId: number; restartUs: number }>[];
      /** If true, the nodes end their pending requests before they exit. */
      isShutdown?: boolean;
      /** The change that the operator makes to their configuration files before they restart. */
      fileEdit?: FileEdit;
    }
  /** Delivers `ticks` ticks at once. A negative value skips that many ticks instead. */
  | { kind: "clock jump"; nodeId: number; ticks: number }
  /**
   * Flips a bit in the node's durable data, at the relative position `place` (0 to 1). The node is
   * then replaced by a new member.
   */
  | { kind: "bit rot"; nodeId: number; place: number; bit: number; newId: number }
  /** Restarts the node with its old ID and an empty data directory. */
  | { kind: "lost directory"; nodeId: number; newId: number }
  /** Restarts two nodes, each with the other's data directory. */
  | { kind: "swapped directories"; nodeIds: Pair; newIds: Pair }
  /** Tries to add a node that has already bootstrapped a cluster of its own. */
  | { kind: "second founder"; nodeId: number }
  /**
   * Crashes the node during a disk operation of a snapshot, a WAL segment or an installation. The
   * first `step` such operations complete normally.
   */
  | { kind: `${TrapTarget} interrupted`; nodeId: number; step: number; restartUs: number }
  | ConflictingLogAction
  /** Changes the membership. New members get an empty disk and an unused ID. */
  | ({ kind: "members" } & MembershipRequest)
  /**
   * Copies the node's data directory now, and starts the copy at another address after `laterUs`.
   * With `stopsOriginal`, the copy acts as a moved node: the original is stopped, and starts again
   * when the fault ends.
   */
  | {
      kind: "copy";
      nodeId: number;
      laterUs: number;
      stopsOriginal?: boolean;
      /** If true, the operator runs `member update` with the address of the copy once it starts. */
      isAnnounced?: boolean;
      laterEdits?: ConfigurationFileEdits;
    }
  /**
   * Restarts the nodes at new addresses. `corrected` selects which configuration files are updated.
   * - `own`: each moved node knows only its own new address.
   * - `theirs`: the moved nodes know all new addresses.
   * - `all`: every node knows all new addresses.
   */
  | {
      kind: "move";
      nodeIds: readonly number[];
      corrected: "own" | "theirs" | "all";
      /** If true, each node takes the address of the next one instead of an unused address. */
      isSwap?: boolean;
      /** If true, the nodes whose files are corrected restart with `--force-move`. */
      isForced?: boolean;
      laterEdits?: ConfigurationFileEdits;
    }
  /**
   * Transfers leadership over a slow link, so the target may receive the request after the leader
   * has aborted the transfer. Messages to the old leader are then delayed too, so that it learns of
   * its successor late.
   */
  | {
      kind: "late handover";
      nodeId: number;
      handover: readonly LinkView[];
      afterwards: readonly LinkView[];
    }
>;

/** Isolates a leader that appends entries, until it needs a snapshot from its successor. */
export interface ConflictingLogAction {
  readonly kind: "conflicting log";
  readonly nodeId: number;
  readonly links: readonly LinkView[];
  readonly writeCount: number;
  /** The number of writes before the outgoing links are cut too. A successor may commit them. */
  readonly replicatedCount: number;
  /** The number of writes before the leader starts to remove the voters in `leaving`. */
  readonly changeAt: number;
  readonly leaving: readonly number[];
}

export const FILE_EDITS = [
  "lists only the node itself",
  "lists the current members",
  "lists the founders",
  "omits the node itself",
  "toggles join",
] as const;

export type FileEdit = (typeof FILE_EDITS)[number];

type Pair = readonly [number, number];

/**
 * Configuration file edits that are made when a fault ends. For each pair, the member's entry in
 * the editor's `peers` setting is set to the member's current address.
 */
export type ConfigurationFileEdits = readonly (readonly [editorId: number, memberId: number])[];

/** A requested membership change. */
export interface MembershipRequest {
  /** Unused IDs of the nodes to add. Their processes start with empty disks. */
  readonly joining: readonly number[];
  readonly leaving: readonly number[];
  /**
   * If true, uses one joint consensus change. Otherwise adds a learner, promotes it, and then
   * removes the old member.
   */
  readonly atOnce: boolean;
}

export interface InjectedFault {
  /** The kind of fault for which the action was chosen. */
  readonly fault: FaultKind;
  readonly atUs: number;
  /** Virtual time at which the fault ends. */
  readonly untilUs: number;
  /** The fault action. The field keeps this name because it is public API. */
  readonly deed: FaultAction;
  /** The coverage point that triggered the fault, if it was not injected at a random time. */
  readonly trigger?: Probe;
}
