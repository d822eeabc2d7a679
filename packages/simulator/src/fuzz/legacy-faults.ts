/** Converts the fault formats of earlier releases to the current one. */
import { CUT, NO_DISK_FAULT, NO_LINK_FAULT } from "@raftarium/faults";
import type { LinkFault, LinkView } from "@raftarium/observer";
import type { FaultAction, InjectedFault } from "../base/faults.ts";
import type { VirtualDiskFault } from "../base/host-faults.ts";

type Pairs = readonly (readonly [source: number, target: number])[];

/** The action format that schedules used before the types of packages/faults were adopted. */
type LegacyAction = Readonly<
  | { kind: "cut"; links: Pairs }
  | { kind: "slow links"; links: Pairs; delayUs: number }
  | { kind: "slow disk"; nodeId: number; factor: number }
  | { kind: "failing disk" | "hung disk"; nodeId: number }
  | { kind: "full disk"; nodeId: number; roomBytes: number }
  | { kind: "clock rate"; nodeId: number; rate: number }
  | { kind: "transfer"; nodeId: number; target: number }
>;

/** A fault whose action is in the current or the legacy format. */
export type ScheduledFault = Omit<InjectedFault, "deed"> & {
  readonly deed: FaultAction | LegacyAction;
};

/** Approximate extra fsync latency per unit of the legacy slowdown factor. */
const SLOWNESS_MS = 1;

export function normalizeFault(fault: ScheduledFault): InjectedFault {
  return { ...fault, deed: normalizeAction(fault.deed) };
}

function normalizeAction(action: FaultAction | LegacyAction): FaultAction {
  switch (action.kind) {
    case "cut":
      return { kind: "links", links: linksOf(action.links, CUT) };
    case "slow links": {
      const delayMs = action.delayUs / 1000;
      return { kind: "links", links: linksOf(action.links, { ...NO_LINK_FAULT, delayMs }) };
    }
    case "slow disk":
      return diskOf(action.nodeId, { delayMs: action.factor * SLOWNESS_MS });
    case "failing disk":
      return diskOf(action.nodeId, { fail: true });
    case "hung disk":
      return diskOf(action.nodeId, { hangs: true });
    case "full disk":
      return diskOf(action.nodeId, { full: true, roomBytes: action.roomBytes });
    case "clock rate":
      return { kind: "clock", nodeId: action.nodeId, clock: { rate: action.rate } };
    case "transfer":
      return { kind: "transfer-leadership", nodeId: action.target };
    default:
      return action;
  }
}

function linksOf(pairs: Pairs, fault: LinkFault): LinkView[] {
  return pairs.map(([source, target]) => ({ ...fault, source, target }));
}

function diskOf(nodeId: number, fault: Partial<VirtualDiskFault>): FaultAction {
  return { kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, ...fault } };
}
