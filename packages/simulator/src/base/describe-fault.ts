/** Formats injected faults for reports. */
import type { LinkView } from "@raftarium/faults";
import { normalizeFault } from "../fuzz/legacy-faults.ts";
import type { ScheduledFault } from "../fuzz/legacy-faults.ts";
import type { InjectedFault } from "./faults.ts";
import { isTruncation } from "../environment/bit-rot.ts";
import { faultName } from "./fault-names.ts";

const KNOWN_ADDRESSES = {
  own: "each moved node knows only its own new address",
  theirs: "only the moved nodes know the new addresses",
  all: "every node knows the new addresses",
} as const;

/** Returns a one-line description of a fault, such as `isolate leader: cut 1→2 2→1`. */
export function describeFault(injected: ScheduledFault): string {
  const text = describeAction(normalizeFault(injected));
  return injected.trigger === undefined ? text : `${text} (when ${injected.trigger})`;
}

function describeAction({ fault: kind, deed: action }: InjectedFault): string {
  const fault = faultName(kind);
  switch (action.kind) {
    case "crash":
      return `${fault}: ${action.victims.map(({ nodeId }) => nodeId).join(", ")}${action.isShutdown === true ? ", after stopping" : ""}${action.fileEdit === undefined ? "" : `; the edited file ${action.fileEdit}`}`;
    case "links": {
      const [{ cut, delayMs } = { cut: true, delayMs: 0 }] = action.links;
      return `${fault}: ${cut ? "cut " : ""}${formatLinks(action.links)}${cut ? "" : `, ${delayMs} ms extra delay`}`;
    }
    case "disk": {
      const { delayMs, full, roomBytes = 0 } = action.disk;
      if (full) return `${fault} of ${action.nodeId}: ${roomBytes} bytes free`;
      if (delayMs > 0) return `${fault} of ${action.nodeId}: ${delayMs} ms extra delay`;
      return `${fault}: ${action.nodeId}`;
    }
    case "clock":
      return `${fault} of ${action.nodeId}: ${action.clock.rate}`;
    case "clock jump":
      return action.ticks < 0
        ? `${fault} of ${action.nodeId}: skips ${-action.ticks} ticks`
        : `${fault} of ${action.nodeId}: ${action.ticks} ticks at once`;
    case "bit rot": {
      const damage = isTruncation(action.bit)
        ? `the WAL of ${action.nodeId} is truncated`
        : `a durable bit of ${action.nodeId} flips`;
      return `${fault}: ${damage}; ${action.newId} will replace it`;
    }
    case "swapped directories":
      return `${fault}: ${action.nodeIds.join(" and ")}; ${action.newIds.join(" and ")} will replace them`;
    case "copy":
      return `${fault}: a copy of the data directory of ${action.nodeId} starts ${action.laterUs / 1000} ms later${action.stopsOriginal === true ? ", while the original is down" : ""}${action.isAnnounced === true ? ", and the member is updated" : ""}`;
    case "move":
      return `${fault}: ${action.isSwap === true ? "swapped" : "new"} address for ${action.nodeIds.join(", ")}; ${KNOWN_ADDRESSES[action.corrected]}${action.isForced === true ? "; the move is forced" : ""}`;
    case "lost directory":
      return `${fault}: ${action.nodeId} restarts without its data; ${action.newId} will replace it`;
    case "snapshot interrupted":
      return `${fault}: ${action.nodeId} will crash in step ${action.step} of a snapshot`;
    case "segment interrupted":
      return `${fault}: ${action.nodeId} will crash in step ${action.step} of WAL segment rotation`;
    case "members": {
      const joining = action.joining.map((nodeId) => `+${nodeId}`);
      const leaving = action.leaving.map((nodeId) => `-${nodeId}`);
      return `${fault}: ${[...joining, ...leaving].join(" ")}${action.atOnce ? ", by joint consensus" : ""}`;
    }
    case "transfer-leadership":
      return `${fault} to ${action.nodeId}`;
    case "late handover":
      return `${fault} to ${action.nodeId}, after ${action.handover[0]?.delayMs ?? 0} ms`;
    case "second founder":
      return `${fault}: ${action.nodeId} bootstraps a cluster of its own and is added as a member`;
    case "pause":
    case "campaign":
      return `${fault}: ${action.nodeId}`;
  }
}

/** Formats directed links, for example as `1→2 2→1`. */
export function formatLinks(links: readonly LinkView[]): string {
  return links.map(({ source, target }) => `${source}→${target}`).join(" ");
}
