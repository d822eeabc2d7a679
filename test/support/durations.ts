/** Reads and updates durations.json, which has the seconds that each long test file takes. */
import { readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { repositoryFiles } from "./files.ts";

const RECORD = join(import.meta.dirname, "durations.json");
const RECORDED_SECONDS_MIN = 5;

type Durations = Readonly<Record<string, number>>;

/** Returns the name under which a test file is recorded. */
export const recordedName = (path: string): string => relative("", path).replaceAll("\\", "/");

export const readDurations = (): Durations => JSON.parse(readFileSync(RECORD, "utf8")) as Durations;

/** Replaces the durations of the measured files, and keeps those of the others that still exist. */
export function recordDurations(measured: Durations): void {
  const entries = Object.entries({ ...readDurations(), ...measured })
    .filter(([file, seconds]) => seconds >= RECORDED_SECONDS_MIN && repositoryFiles.includes(file))
    .map(([file, seconds]) => [file, Math.round(seconds)] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(RECORD, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}
