/**
 * Checks what storage relies on at the moment when it could go wrong. If a node can't start any
 * more, it is too late to find out why.
 */
import { isBegun, provenRanges } from "@raftarium/storage";
import type { MemoryDisk } from "@raftarium/storage/testing";
import type { NodeReport } from "../base/node-report.ts";

export type DiskRules = ReturnType<typeof createDiskRules>;

export function createDiskRules(
  disk: Pick<MemoryDisk, "files" | "look" | "isDurable">,
  report: NodeReport,
) {
  function segments(): string[] {
    return disk.files().flatMap(({ path }) => (path.startsWith("log-") ? [path] : []));
  }

  return {
    /** The file is about to be removed. */
    removing(path: string): void {
      if (!path.startsWith("log-") || !isBegun(disk.look(path).seen)) return;
      const others = segments().filter((other) => other !== path);
      if (others.some((other) => isBegun(disk.look(other).durable ?? NOTHING))) return;
      report(
        "recovery",
        `removes ${path} while no other segment has a beginning that is surely on disk ` +
          `(${others.join(", ") || "there is none"}): without power it would have no log`,
      );
    },
    /** Power is about to be lost. */
    losingPower(): void {
      for (const path of segments()) {
        if (disk.isDurable(path)) continue;
        const { seen, durable } = disk.look(path);
        for (const { start, end } of provenRanges(seen)) {
          const at = firstDifference(seen, durable ?? NOTHING, start, end);
          if (at === end) continue;
          report(
            "recovery",
            `has a frame in ${path} that says that bytes ${start} to ${end} are on disk, ` +
              `but no sync has covered byte ${at}`,
          );
          return;
        }
      }
    },
  };
}

const NOTHING = new Uint8Array(0);

/** `end`: there is none. */
function firstDifference(left: Uint8Array, right: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && left[at] === right[at]) at += 1;
  return at;
}
