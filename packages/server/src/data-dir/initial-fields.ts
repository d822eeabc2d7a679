/**
 * Keeps the `initial-fields` file, which records the fields of `initial()` for each version that the
 * directory has run. The stored state cannot show that they have changed, because `apply` may delete a field.
 */
import { resolve } from "node:path";
import { isOutOfSpace } from "@raftarium/disk";
import type { Replica } from "@raftarium/state-machine/replica";
import type { LoadedStateMachine } from "../runtime/state-machine-loader.ts";
import { listInitialFields, type DefinedReplica } from "@raftarium/state-machine";
import { readJsonFile, writeDurably } from "../base/durable-file.ts";
import { INITIAL_FIELDS, type InitialFields } from "./backup-file.ts";

const FILE = "initial-fields";
/** A large table in `initial()` makes this record much larger than the other small files. */
const FILE_BYTES_MAX = 64 * 1024 * 1024;
const NAMED_FIELDS_MAX = 5;

/**
 * Compares the definitions with the record, and records each further version once it is in force.
 *
 * @param hasData false if the directory has no command yet, and therefore accepts any definition
 * @throws Error if the fields of a recorded version have changed
 */
export function superviseInitialFields(
  dataDir: string,
  hasData: boolean,
  defined: DefinedReplica,
  replica: Replica,
): void {
  const file = resolve(dataDir, FILE);
  const record = (hasData ? readJsonFile(file, INITIAL_FIELDS, FILE_BYTES_MAX) : null) ?? {};
  const change = describeChangedFields(record, defined);
  if (change !== null) {
    throw new Error(
      `cannot start: ${change} The data directory is intact. If its state already suits this code, ` +
        `delete ${file}. In development, you can instead delete the dataDir of every node`,
    );
  }
  const recordCurrent = (): void => {
    const version = replica.versions.current();
    if (version in record) return;
    record[version] = listInitialFields(defined.specs.get(version)!);
    try {
      writeInitialFields(dataDir, record);
    } catch (error) {
      // A node must start on a full disk. A later start writes the record.
      if (!isOutOfSpace(error)) throw error;
    }
  };
  replica.listeners.add({ onSwitched: recordCurrent, onRestored: recordCurrent });
}

export function writeInitialFields(dataDir: string, record: InitialFields): void {
  writeDurably(resolve(dataDir, FILE), `${JSON.stringify(record)}\n`);
}

/** Returns the record for a backup of the present state, or null if the state machine is no definition. */
export function listCurrentFields(hosted: LoadedStateMachine["hosted"]): InitialFields | null {
  if (hosted.kind === "kv" || !hosted.isDefined) return null;
  const version = hosted.replica.versions.current();
  return { [version]: listInitialFields((hosted.machine as DefinedReplica).specs.get(version)!) };
}

/** Explains how the definitions differ from the record, and the remedy. Returns null if they do not. */
export function describeChangedFields(
  record: InitialFields,
  { specs }: DefinedReplica,
): string | null {
  for (const [version, spec] of specs) {
    const recorded = record[version];
    if (recorded === undefined) continue;
    const fields = listInitialFields(spec);
    const changes = [
      ...describeExcess("adds", fields, recorded),
      ...describeExcess("removes", recorded, fields),
    ];
    if (changes.length === 0) continue;
    return (
      `expected initial() of version ${version} to keep its fields, found that it ` +
      `${changes.join(" and ")}. The stored state does not follow initial(), so undo the change, and ` +
      "make it in a new version with migrate (docs/guides/upgrade-a-state-machine.md)."
    );
  }
  return null;
}

function describeExcess(verb: string, fields: string[], others: string[]): string[] {
  const known = new Set(others);
  const excess = fields.filter((field) => !known.has(field));
  const rest = excess.length > NAMED_FIELDS_MAX ? ", …" : "";
  return excess.length === 0
    ? []
    : [`${verb} ${excess.slice(0, NAMED_FIELDS_MAX).join(", ")}${rest}`];
}
