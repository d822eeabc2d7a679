/** Records which state machine a data directory belongs to, and refuses to run another one on it. */
import { join, resolve } from "node:path";
import { canShareState, type MachineIdentity } from "@raftarium/node";
import { readSmallText } from "@raftarium/system/bounded-files";
import type { NodeConfig } from "../config/load.ts";
import { damagedFileError, exists, writeDurably } from "../base/durable-file.ts";
import type { Log } from "../base/logger.ts";
import { hasMachineData, inferMachineKind } from "./state-machine-format.ts";
import type { MachineFormatCheck, StoredData } from "./state-machine-format.ts";

const FILE = "state-machine";
const RECORD = /^(?:kv|custom(?::\S+)?)$/;
/**
 * The suffix that is appended to the recorded identity once the log has a version switch. Raftarium
 * 0.2.0 would skip the commands after the switch. With the suffix, it sees the record of a
 * different state machine and refuses to start.
 */
const SWITCHED = "#needs-a-later-raftarium";

const keep = (): void => undefined;

export function writeMachineRecord(dataDir: string, identity: MachineIdentity): void {
  writeDurably(join(dataDir, FILE), `${identity}\n`);
}

/**
 * Records that the log has a version switch, which keeps Raftarium 0.2.0 from opening the
 * directory.
 */
export function recordVersionSwitch(dataDir: string, identity: MachineIdentity): void {
  writeDurably(join(dataDir, FILE), `${identity === "custom" ? "custom:" : identity}${SWITCHED}\n`);
}

/**
 * Checks that the configured state machine may open the data directory.
 * @returns a function that records the state machine in the directory. Call it only after the
 *   directory's snapshot has been restored, so that a state machine that cannot restore it is never
 *   recorded.
 * @throws Error if the directory belongs to another state machine, or if its record is damaged
 */
export async function checkMachineRecord(
  { dataDir, stateMachine }: Pick<NodeConfig, "dataDir" | "stateMachine">,
  identity: MachineIdentity,
  mayHaveWritten: MachineFormatCheck,
  storage: StoredData,
  log: Pick<Log, "warn">,
): Promise<() => void> {
  const file = resolve(dataDir, FILE);
  const recorded = readRecord(file);
  const write = (record: MachineIdentity) => (): void => {
    if (record !== recorded) writeMachineRecord(dataDir, record);
  };
  if (recorded === identity) return keep;
  // A directory without data has nothing to lose, so it accepts any state machine. This lets a new
  // member start again after its configuration is corrected.
  if (!hasMachineData(storage)) return write(identity);

  // Any custom state machine accepts any command, so only a restored snapshot confirms that the
  // module's name is the right one.
  const kind = identity === "kv" ? "kv" : "custom";
  const confirmed = storage.recovered.snapshot === null ? kind : identity;
  const mismatch = (found: string, advice: string): Error =>
    new Error(
      `cannot start: expected ${resolve(dataDir)} to hold data of the state machine "${identity}" ` +
        `(stateMachine: ${stateMachine}), found ${found}; ${advice}, or use another dataDir. ` +
        `If "${identity}" can read this data, write the line ${identity} to ${file}`,
    );
  if (recorded !== null) {
    // A recorded custom state machine may gain a name but never loses it, because an unnamed module
    // is probably a different module.
    if (recorded === "custom" && canShareState(recorded, identity)) return write(confirmed);
    throw mismatch(`data of "${recorded}"`, adviceFor(recorded));
  }
  const inferred = await inferMachineKind(storage);
  if (inferred === null) {
    log.warn(
      `cannot tell which state machine wrote ${resolve(dataDir)}; running "${identity}" as ` +
        "configured, without recording it",
    );
    return keep;
  }
  if (inferred === kind) return write(confirmed);
  if (mayHaveWritten(inferred)) return keep;
  throw mismatch(`data in the format of "${inferred}"`, adviceFor(inferred));
}

function adviceFor(owner: MachineIdentity): string {
  if (owner === "kv") return "set stateMachine to kv";
  if (owner === "custom") return "set stateMachine to the module that wrote the data";
  const name = owner.slice("custom:".length);
  return `set stateMachine to the module that exports stateMachineName = "${name}" or to the definition with that name`;
}

/** Returns the recorded state machine, or null if the file is missing. */
function readRecord(file: string): MachineIdentity | null {
  if (!exists(file)) return null;
  const text = readSmallText(file).trim();
  if (RECORD.test(text)) return text.replace(SWITCHED, "").replace(/^custom:$/, "custom");
  throw damagedFileError(file, text, "kv, custom or custom:NAME", "write the correct line into it");
}
