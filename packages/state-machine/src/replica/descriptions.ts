/** Describes a replica's log entries for observers, and says which ones a full disk accepts. */
import { loggedCommand, type StateMachine } from "@raftarium/node";
import { readBatchBody, type BatchPart } from "./base/batch-format.ts";
import { readReplicaEntry } from "./base/entries.ts";

type Describer = Pick<StateMachine<unknown>, "describe" | "intent" | "freesSpace">;

/** Every view of a node includes its newest entries, so their descriptions must stay short. */
const DESCRIBED_COMMANDS_MAX = 32;

/** @param sessions describes a command or a session entry */
export function describeEntries(sessions: Describer): Required<Describer> {
  return {
    describe: (bytes) => describeEntry(bytes, sessions),
    intent(bytes) {
      const commands = commandsIn(bytes);
      if (commands === null) {
        const isCheckpoint = readReplicaEntry(bytes).kind === "checkpoint";
        return { writes: [], conditional: false, isCheckpoint };
      }
      return commands.length === 1 ? sessions.intent!(commands[0]!) : undefined;
    },
    freesSpace(bytes) {
      const entry = readReplicaEntry(bytes);
      if (entry.kind === "batch") return entry.freesSpace;
      // Accept checkpoints and switches even on a full disk: only a snapshot compacts the log,
      // and a snapshot waits for a checkpoint.
      return commandsIn(bytes)?.every((command) => sessions.freesSpace!(command)) ?? true;
    },
  };
}

/** Returns the commands and session entries that begin in a log entry, or null if it is of another kind. */
function commandsIn(bytes: Uint8Array): readonly Uint8Array[] | null {
  const entry = readReplicaEntry(bytes);
  if (entry.kind === "timer") return [loggedCommand(entry.command, null)];
  if (entry.kind === "batch") return commandsInPart(entry);
  return entry.kind === "command" ? [entry.bytes] : null;
}

function commandsInPart({ offset, data }: BatchPart): Uint8Array[] {
  return offset > 0 ? [] : readBatchBody(data).commands.map(({ bytes }) => bytes);
}

function describeEntry(bytes: Uint8Array, sessions: Describer): string {
  const entry = readReplicaEntry(bytes);
  switch (entry.kind) {
    case "command":
    case "timer":
      return sessions.describe(commandsIn(bytes)![0]!);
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
  const commands = commandsInPart(part);
  const texts = commands.slice(0, DESCRIBED_COMMANDS_MAX).map((each) => sessions.describe(each));
  if (texts.length < commands.length) texts.push(`and ${commands.length - texts.length} more`);
  // A table cell shows only the ends of this text, which would otherwise look like one command.
  const count = commands.length > 1 ? `${commands.length} commands: ` : "";
  return `${count}${texts.join("; ")}${part.isLast ? "" : " (first part of a large change)"}`;
}
