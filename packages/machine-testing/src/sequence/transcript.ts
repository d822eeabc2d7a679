/** Describes a sequence for a report: its commands, their results and the machine's state. */
import { concatenateBytes, textOf } from "@raftarium/bytes";
import type { StateRow } from "@raftarium/node";
import { formatThrownValue } from "../machine.ts";
import { ROWS_MAX, type ObservedMachine } from "../observed-machine.ts";
import type { SequenceStep } from "./steps.ts";

export type TranscribedStep = SequenceStep & {
  readonly description: string;
  /** The formatted result of a command, or null if the step has none. */
  readonly result: string | null;
};

export interface Transcript {
  readonly steps: readonly TranscribedStep[];
  /** True if the machine is a definition, whose commands are JSON. */
  readonly isDefined: boolean;
  /** The state before the last command or upgrade, or null if it was not read. */
  readonly before: readonly StateRow[] | null;
  readonly after: readonly StateRow[];
}

export const STEP_DESCRIPTIONS = {
  restart: "the second replica restarts from a snapshot",
  "catch-up": "the second replica restores a snapshot over an earlier state",
  deploy: "the second replica restarts with the new release",
  upgrade: "the replicas switch to the new release",
} as const;

/** Returns the rows of the state. A machine without rows is represented by its snapshot. */
export function readRows(replica: ObservedMachine): StateRow[] {
  try {
    const rows = replica.read(() => replica.machine.rows(ROWS_MAX));
    if (rows.length === 0) return [{ key: "(snapshot)", value: textOf(readSnapshot(replica)) }];
    return rows.map((row: Record<keyof StateRow, unknown>) => ({
      key: String(row.key),
      value: String(row.value),
    }));
  } catch (error) {
    return [{ key: "(unreadable)", value: formatThrownValue(error) }];
  }
}

export function readSnapshot(replica: ObservedMachine): Uint8Array {
  return concatenateBytes([...replica.openSnapshot()]);
}
