/** Describes a replica's log entries for observers, and says which ones a full disk accepts. */
import {
  loggedCommand,
  readCommand,
  type StateMachine,
  type TimerDescriber,
} from "@raftarium/node";
import type { VersionedMachine } from "../machine/versions.ts";
import { readBatchBody, type BatchPart } from "./base/batch-format.ts";
import { readReplicaEntry, type ReplicaEntry } from "./base/entries.ts";
import { createTimerDescriber, describeBatch } from "./batches/views.ts";

type Describer = Pick<StateMachine<unknown>, "describe" | "intent" | "freesSpace">;

/** Every view of a node includes its newest entries, so their descriptions must stay short. */
const DESCRIBED_COMMANDS_MAX = 32;
const NO_KEYS = { writes: [], conditional: false } as const;

/**
 * @param sessions describes a command or a session entry
 * @param defined the state machine if it is a definition, and otherwise null
 */
export function describeEntries(
  sessions: Describer,
  defined: VersionedMachine | null,
  readTimerClock: () => number | null,
): Required<Describer> & TimerDescriber {
  return {
    ...(defined && { describeTimers: createTimerDescriber(defined), readTimerClock }),
    describe: (bytes) => describeEntry(bytes, sessions),
    intent(bytes) {
      const entry = readReplicaEntry(bytes);
      if (entry.kind === "batch") {
        const batch = describeBatch(entry, defined ?? sessions);
        return { ...NO_KEYS, ...(batch ? { batch } : { bookkeeping: "session" }) };
      }
      const command = readLoneCommand(entry);
      if (command === null)
        return { ...NO_KEYS, isCheckpoint: entry.kind === "checkpoint", bookkeeping: entry.kind };
      if ("command" in readCommand(command)) return sessions.intent!(command);
      return { ...NO_KEYS, bookkeeping: "session" };
    },
    freesSpace(bytes) {
      const entry = readReplicaEntry(bytes);
      if (entry.kind === "batch") return entry.freesSpace;
      // Accept checkpoints and switches even on a full disk: only a snapshot compacts the log,
      // and a snapshot waits for a checkpoint.
      const command = readLoneCommand(entry);
      return command === null || sessions.freesSpace!(command);
    },
  };
}

/** Returns the command or session entry that a log entry holds outside a batch, or else null. */
function readLoneCommand(entry: ReplicaEntry): Uint8Array | null {
  if (entry.kind === "timer") return loggedCommand(entry.command, null);
  return entry.kind === "command" ? entry.bytes : null;
}

function describeEntry(bytes: Uint8Array, sessions: Describer): string {
  const entry = readReplicaEntry(bytes);
  switch (entry.kind) {
    case "command":
    case "timer":
      return sessions.describe(readLoneCommand(entry)!);
    case "batch":
      return describePart(entry, sessions);
    case "switch":
      return `switch to version ${entry.version}`;
    case "source":
      return `repair from node ${entry.sourceId}`;
    case "time-reset":
      return "reset the time";
    case "checkpoint":
      if (entry.checksums.length === 0) return "compare the states";
      return `checksums through ${entry.firstIndex + entry.checksums.length - 1}`;
  }
}

function describePart(part: BatchPart, sessions: Describer): string {
  if (part.offset > 0) return `${part.isLast ? "last" : "further"} part of a large change`;
  const { commands } = readBatchBody(part.data);
  if (commands.length === 0 && !part.isLast) return "first part of a large change";
  const texts = commands
    .slice(0, DESCRIBED_COMMANDS_MAX)
    .map(({ bytes }) => sessions.describe(bytes));
  if (texts.length < commands.length) texts.push(`and ${commands.length - texts.length} more`);
  // A table cell shows only the ends of this text, which would otherwise look like one command.
  const count = commands.length > 1 ? `${commands.length} commands: ` : "";
  return `${count}${texts.join("; ")}${part.isLast ? "" : " (first part of a large change)"}`;
}
