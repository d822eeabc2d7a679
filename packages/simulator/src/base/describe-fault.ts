/** The faults that are injected, in words. */
import type { LinkView } from "@raftarium/faults";
import { inTodaysWords } from "../fuzz/deprecated.ts";
import type { ScheduledFault } from "../fuzz/deprecated.ts";
import { isEndLost } from "../environment/disk-rot.ts";

/** In a few words: `isolate leader: cut 1→2 2→1`. */
export function describeFault(injected: ScheduledFault): string {
  const { fault, deed } = inTodaysWords(injected);
  switch (deed.kind) {
    case "crash":
      return `${fault}: ${deed.victims.map(({ nodeId }) => nodeId).join(", ")}`;
    case "links": {
      const [{ cut, delayMs } = { cut: true, delayMs: 0 }] = deed.links;
      return `${fault}: ${cut ? "cut " : ""}${named(deed.links)}${cut ? "" : `, ${delayMs} ms more`}`;
    }
    case "disk": {
      const { delayMs, full, roomBytes = 0 } = deed.disk;
      if (full) return `${fault} of ${deed.nodeId}: room for ${roomBytes} bytes`;
      if (delayMs > 0) return `${fault} of ${deed.nodeId}: ${delayMs} ms more`;
      return `${fault}: ${deed.nodeId}`;
    }
    case "clock":
      return `${fault} of ${deed.nodeId}: ${deed.clock.rate}`;
    case "clock jump":
      return deed.ticks < 0
        ? `${fault} of ${deed.nodeId}: it stands still for ${-deed.ticks} ticks`
        : `${fault} of ${deed.nodeId}: ${deed.ticks} ticks at once`;
    case "bit rot": {
      const what = isEndLost(deed.bit)
        ? `the log of ${deed.nodeId} loses its end`
        : `a durable bit of ${deed.nodeId} turns`;
      return `${fault}: ${what}; ${deed.newId} is to replace it`;
    }
    case "swapped directories":
      return `${fault}: of ${deed.nodeIds.join(" and ")}; ${deed.newIds.join(" and ")} are to replace them`;
    case "copy":
      return `${fault}: of ${deed.nodeId}, ${deed.laterUs / 1000} ms old`;
    case "move":
      return `${fault}: ${deed.nodeIds.join(", ")}; files: ${deed.corrected}`;
    case "lost directory":
      return `${fault}: ${deed.nodeId} starts without; ${deed.newId} is to replace it`;
    case "snapshot interrupted":
      return `${fault}: ${deed.nodeId} is to crash in step ${deed.step} of a snapshot`;
    case "segment interrupted":
      return `${fault}: ${deed.nodeId} is to crash in step ${deed.step} of the log's segments`;
    case "members": {
      const joining = deed.joining.map((nodeId) => `+${nodeId}`);
      const leaving = deed.leaving.map((nodeId) => `-${nodeId}`);
      return `${fault}: ${[...joining, ...leaving].join(" ")}${deed.atOnce ? ", at once" : ""}`;
    }
    case "transfer-leadership":
      return `${fault} to ${deed.nodeId}`;
    case "late handover":
      return `${fault} to ${deed.nodeId}, after ${deed.handover[0]?.delayMs ?? 0} ms`;
    case "second founder":
    case "pause":
    case "campaign":
      return `${fault}: ${deed.nodeId}`;
  }
}

/** `1→2 2→1` */
export function named(links: readonly LinkView[]): string {
  return links.map(({ source, target }) => `${source}→${target}`).join(" ");
}
