/** Finds out how much memory and how many open files this process may use. */
import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { posix } from "node:path";

/** Returns the text of a file, or an empty string if it cannot be read. */
type ReadText = (path: string) => string;

/** Returns the lowest of the physical memory, the cgroup limits and the resource limits. */
export function memoryLimitBytes(): number {
  // Node.js reports 0 if it knows of no limit.
  return Math.min(totalmem(), process.constrainedMemory() || Infinity, linuxLimitBytes(readText));
}

/** Returns the limit on open files and sockets, or Infinity outside Linux. */
export function openFilesLimit(): number {
  return Number(/^Max open files +(\d+)/m.exec(readText("/proc/self/limits"))?.[1] ?? Infinity);
}

/**
 * Returns the lowest limit on Linux, or Infinity. Node.js overlooks the limits of enclosing cgroups,
 * such as a systemd slice, and its older versions also overlook resource limits.
 */
export function linuxLimitBytes(read: ReadText): number {
  const limits = [
    resourceLimit(read, "data size", "VmData"),
    resourceLimit(read, "address space", "VmSize"),
  ];
  const group = /^0::(\/.*)$/m.exec(read("/proc/self/cgroup"))?.[1];
  for (
    let path = group;
    path !== undefined;
    path = path === "/" ? undefined : posix.dirname(path)
  ) {
    for (const file of ["memory.max", "memory.high"])
      limits.push(Number(read(posix.join("/sys/fs/cgroup", path, file))) || Infinity);
  }
  return Math.min(...limits);
}

/**
 * Unused mapped memory is rounded up to a multiple of this, so that the limit is the same at each
 * start.
 */
const MAPPING_STEP_BYTES = 64 * 1024 * 1024;

/**
 * Returns a resource limit (rlimit) minus the memory that is mapped but unused, which also counts
 * against it. Examples are V8's code range of 512 MiB and the stacks of threads.
 */
function resourceLimit(read: ReadText, name: string, mappedField: string): number {
  const softLimit = new RegExp(`^Max ${name} +(\\d+)`, "m").exec(read("/proc/self/limits"))?.[1];
  if (softLimit === undefined) return Infinity;
  const status = read("/proc/self/status");
  const bytesOf = (field: string): number =>
    1024 * Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(status)?.[1] ?? 0);
  const unusedBytes = Math.max(0, bytesOf(mappedField) - bytesOf("RssAnon"));
  return Math.max(
    0,
    Number(softLimit) - Math.ceil(unusedBytes / MAPPING_STEP_BYTES) * MAPPING_STEP_BYTES,
  );
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
