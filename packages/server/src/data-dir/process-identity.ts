/** Identifies a process by its data directory's id and its incarnation. */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { loggedDirectory } from "@raftarium/node";
import type { DeclaredMoves, DirectoryId, LogIndex, Storage, Term } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";
import { hasStartedBefore, nextIncarnation } from "../base/incarnation.ts";
import { loadDeclaredMoves } from "./addresses.ts";

export interface ProcessIdentity {
  readonly incarnation: number;
  readonly directoryId: DirectoryId;
  readonly declaredMoves: DeclaredMoves;
  /** True if the directory has no data from an earlier start. */
  readonly isNew: boolean;
  /** The term and the last log index that were recovered from the directory. */
  readonly started: { readonly term: Term; readonly index: LogIndex };
}

/**
 * Increments the incarnation and returns the identity. This blocks, and runs once after the WAL is
 * opened.
 */
export function identifyProcess(
  config: Pick<NodeConfig, "dataDir" | "id" | "peers">,
  recovered: Storage["recovered"],
  knownStartCount = 0,
): ProcessIdentity {
  const { dataDir, id } = config;
  const { hardState, entries, snapshot } = recovered;
  const isNew = hardState.term === 0 && entries.length === 0 && snapshot === null;
  const logged = loggedDirectory(recovered, id);
  const isFirstStart = !hasStartedBefore(dataDir);
  return {
    incarnation: nextIncarnation(dataDir, isNew, knownStartCount),
    directoryId: directoryIdOf(dataDir, isNew, logged),
    declaredMoves: loadDeclaredMoves(config, recovered, isFirstStart),
    isNew,
    started: {
      term: Math.max(hardState.term, snapshot?.term ?? 0),
      index: entries.at(-1)?.index ?? snapshot?.index ?? 0,
    },
  };
}

export const DIRECTORY_ID_MAX = 2 ** 48 - 1;

/**
 * Returns the data directory's id, which is generated at random and stored in the directory. A
 * directory from an older version gets an id now, and one that lost its id file recovers the id
 * from its log. A directory without data gets a new id, because the state that the old id vouched
 * for is gone.
 */
function directoryIdOf(dataDir: string, isNew: boolean, logged?: DirectoryId): DirectoryId {
  const file = join(dataDir, "identity");
  const found = readNumberFile(file);
  const kept = isNew ? undefined : (logged ?? (typeof found === "number" ? found : undefined));
  if (kept !== undefined && kept === found) return kept;
  const directoryId = kept ?? randomInt(1, DIRECTORY_ID_MAX);
  writeDurably(file, `${directoryId}\n`);
  return directoryId;
}
