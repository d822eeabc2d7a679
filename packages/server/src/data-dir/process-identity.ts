/** Identifies a process by its data directory's id and its incarnation. */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { isBlank, loggedDirectory, startPositionOf } from "@raftarium/node";
import type { DirectoryId, LogIndex, Storage, Term } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import { damagedFileError, readNumberFile, writeDurably } from "../base/durable-file.ts";
import { nextIncarnation } from "../base/incarnation.ts";

export interface ProcessIdentity {
  readonly incarnation: number;
  readonly directoryId: DirectoryId;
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
  config: Pick<NodeConfig, "dataDir" | "id">,
  recovered: Storage["recovered"],
  knownStartCount = 0,
): ProcessIdentity {
  const { dataDir, id } = config;
  const isNew = isBlank(recovered);
  const logged = loggedDirectory(recovered, id);
  return {
    incarnation: nextIncarnation(dataDir, isNew, knownStartCount),
    directoryId: directoryIdOf(dataDir, isNew, logged),
    isNew,
    started: startPositionOf(recovered),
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
  const remedy = logged === undefined ? "restore that file" : `write ${logged} into that file`;
  const found = isNew ? null : readNumberFile(file, remedy);
  if (found !== null) {
    if (found === (logged ?? found)) return found;
    throw damagedFileError(file, `${found}`, "the id in this node's log", remedy);
  }
  const directoryId = logged ?? randomInt(1, DIRECTORY_ID_MAX);
  writeDurably(file, `${directoryId}\n`);
  return directoryId;
}
