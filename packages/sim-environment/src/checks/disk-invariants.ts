/**
 * Checks the WAL's durability invariants at each moment when they could be violated. Otherwise a
 * violation would only show up later as a failed restart, which would hide its cause.
 */
import { FRAME_HEADER_BYTES, isBegun, provenRanges } from "@raftarium/storage";
import type { MemoryDisk } from "@raftarium/storage/testing";
import type { ViolationReporter } from "../base/violation-reporter.ts";

export type DiskInvariants = ReturnType<typeof createDiskInvariants>;

export function createDiskInvariants(
  disk: Pick<MemoryDisk, "files" | "look" | "isDurable">,
  report: ViolationReporter,
) {
  const headerOf = (path: string) => disk.look(path, FRAME_HEADER_BYTES);

  function segments(): string[] {
    return disk.files().flatMap(({ path }) => (path.startsWith("log-") ? [path] : []));
  }

  return {
    /** Checks, before a segment is removed, that another segment has a durable header. */
    removing(path: string): void {
      if (!path.startsWith("log-") || !isBegun(headerOf(path).seen)) return;
      const others = segments().filter((other) => other !== path);
      if (others.some((other) => isBegun(headerOf(other).durable ?? EMPTY))) return;
      report(
        "recovery",
        `removes ${path} while no other segment has a durable header ` +
          `(${others.join(", ") || "there is none"}): a power loss would leave it without a WAL`,
      );
    },
    /** Checks, before a segment is created, that the newest one has a durable header. */
    creating(path: string): void {
      const newest = path.startsWith("log-") ? segments().at(-1) : undefined;
      if (newest === undefined || newest >= path) return;
      if (isBegun(headerOf(newest).durable ?? EMPTY)) return;
      report(
        "recovery",
        `creates ${path} while ${newest} has no durable header: ` +
          "after a power loss, recovery would take that segment for a corrupted one",
      );
    },
    /** Checks, before a power loss, that all bytes that the WAL marks as durable were fsynced. */
    losingPower(): void {
      for (const path of segments()) {
        if (disk.isDurable(path)) continue;
        const { seen, durable } = disk.look(path);
        for (const { start, end } of provenRanges(seen)) {
          const at = firstDifference(seen, durable ?? EMPTY, start, end);
          if (at === end) continue;
          report(
            "recovery",
            `has a frame in ${path} that marks bytes ${start} to ${end} as durable, ` +
              `but no fsync has covered byte ${at}`,
          );
          return;
        }
      }
    },
  };
}

const EMPTY = new Uint8Array(0);

/** Returns the offset of the first differing byte in [start, end), or `end` if there is none. */
function firstDifference(left: Uint8Array, right: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && left[at] === right[at]) at += 1;
  return at;
}
