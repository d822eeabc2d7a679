/** Identifies a process by its data directory and by which start of it this is. */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { loggedDirectory } from "@raftarium/node";
import type { Configuration, DirectoryId, LogIndex, Storage, Term } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import { readNumber, writeDurably } from "../base/durable-file.ts";
import { nextIncarnation } from "../base/incarnation.ts";
import { newsOfFile } from "./own-address.ts";

export interface ProcessIdentity {
  readonly incarnation: number;
  readonly directoryId: DirectoryId;
  /** The directory has no trace of an earlier start. */
  readonly isNew: boolean;
  /** The term and the end of the log, as they were in the directory. */
  readonly started: { readonly term: Term; readonly index: LogIndex };
  /** Where the node's file has members, if that is news to its log. */
  readonly namedAddresses: Configuration["addresses"];
}

/** Runs once, after the log was opened, and so may block. */
export function identifyProcess(
  config: Pick<NodeConfig, "dataDir" | "id" | "peers">,
  recovered: Storage["recovered"],
  startsKnown = 0,
): ProcessIdentity {
  const { dataDir, id } = config;
  const { hardState, entries, snapshot } = recovered;
  const isNew = hardState.term === 0 && entries.length === 0 && snapshot === null;
  const logged = loggedDirectory(recovered, id);
  return {
    incarnation: nextIncarnation(dataDir, isNew, startsKnown),
    directoryId: directoryIdOf(dataDir, isNew, logged),
    namedAddresses: newsOfFile(config, recovered),
    isNew,
    started: {
      term: Math.max(hardState.term, snapshot?.term ?? 0),
      index: entries.at(-1)?.index ?? snapshot?.index ?? 0,
    },
  };
}

export const DIRECTORY_ID_MAX = 2 ** 48 - 1;

/**
 * The id of a data directory: drawn when the directory is made, and kept in it. A directory of an
 * earlier version gets one now, and one whose id file was lost gets its id from its own log. In a
 * directory without data of an earlier start an id is no longer valid: what it stood for is gone.
 */
function directoryIdOf(dataDir: string, isNew: boolean, logged?: DirectoryId): DirectoryId {
  const file = join(dataDir, "identity");
  const found = readNumber(file);
  const kept = isNew ? undefined : (logged ?? (typeof found === "number" ? found : undefined));
  if (kept !== undefined && kept === found) return kept;
  const directoryId = kept ?? randomInt(1, DIRECTORY_ID_MAX);
  writeDurably(file, `${directoryId}\n`);
  return directoryId;
}
