/** Formats injected faults for reports. */
import type { LinkView } from "@raftarium/faults";
import { inTodaysWords } from "../fuzz/deprecated.ts";
import type { ScheduledFault } from "../fuzz/deprecated.ts";
import { isEndLost } from "../environment/disk-rot.ts";

/** Returns a one-line description of a fault, such as `isolate leader: cut 1→2 2→1`. */
export function describeFault(injected: ScheduledFault): string {
  const { fault, deed } = inTodaysWords(injected);
  switch (deed.kind) {
    case "crash":
      return `${fault}: ${deed.victims.map(({ nodeId }) => nodeId).join(", ")}`;
    case "links": {
      const [{ cut, delayMs } = { cut: true, delayMs: 0 }] = deed.links;
      return `${fault}: ${cut ? "cut " : ""}${named(deed.links)}${cut ? "" : `, ${delayMs} ms extra delay`}`;
    }
    case "disk": {
      const { delayMs, full, roomBytes = 0 } = deed.disk;
      if (full) return `${fault} of ${deed.nodeId}: ${roomBytes} bytes free`;
      if (delayMs > 0) return `${fault} of ${deed.nodeId}: ${delayMs} ms extra delay`;
      return `${fault}: ${deed.nodeId}`;
    }
    case "clock":
      return `${fault} of ${deed.nodeId}: ${deed.clock.rate}`;
    case "clock jump":
      return deed.ticks < 0
        ? `${fault} of ${deed.nodeId}: skips ${-deed.ticks} ticks`
        : `${fault} of ${deed.nodeId}: ${deed.ticks} ticks at once`;
    case "bit rot": {
      const what = isEndLost(deed.bit)
        ? `the WAL of ${deed.nodeId} is truncated`
        : `a durable bit of ${deed.nodeId} flips`;
      return `${fault}: ${what}; ${deed.newId} will replace it`;
    }
    case "swapped directories":
      return `${fault}: ${deed.nodeIds.join(" and ")}; ${deed.newIds.join(" and ")} will replace them`;
    case "copy":
      return `${fault}: of ${deed.nodeId}, ${deed.laterUs / 1000} ms old`;
    case "move":
      return `${fault}: ${deed.nodeIds.join(", ")}; files: ${deed.corrected}`;
    case "lost directory":
      return `${fault}: ${deed.nodeId} restarts without its data; ${deed.newId} will replace it`;
    case "snapshot interrupted":
      return `${fault}: ${deed.nodeId} will crash in step ${deed.step} of a snapshot`;
    case "segment interrupted":
      return `${fault}: ${deed.nodeId} will crash in step ${deed.step} of WAL segment rotation`;
    case "members": {
      const joining = deed.joining.map((nodeId) => `+${nodeId}`);
      const leaving = deed.leaving.map((nodeId) => `-${nodeId}`);
      return `${fault}: ${[...joining, ...leaving].join(" ")}${deed.atOnce ? ", by joint consensus" : ""}`;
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

/** Formats directed links, for example as `1→2 2→1`. */
export function named(links: readonly LinkView[]): string {
  return links.map(({ source, target }) => `${source}→${target}`).join(" ");
}
