/** Runs a `ReplicaCoordinator` with real clocks, peers and files. */
import { randomInt } from "node:crypto";
import { existsSync } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ReplicaCoordinator } from "@raftarium/node";
import { backupOf } from "../data-dir/backup-file.ts";
import type { HostedCustom, ServiceHost } from "../rpc/host.ts";
import { backupMetadataOf } from "../services/snapshot-stream.ts";
import { observeDivergence } from "./reports.ts";
import { replicaClient, type Enter } from "./service.ts";

const STATE_CHUNK_BYTES = 256 * 1024;

export function startCoordinator(
  hosted: HostedCustom,
  host: ServiceHost,
): { readonly coordinator: ReplicaCoordinator; close(): void } {
  const { node, replica } = hosted;
  let isClosed = false;
  let keptIndex: number | null = null;
  const enter: Enter = (task) => {
    if (!isClosed) (host.guard?.(task) ?? task)();
  };
  const coordinator = new ReplicaCoordinator(node, replica, {
    stateChunkBytes: STATE_CHUNK_BYTES,
    peer: (nodeId) => replicaClient(host, nodeId, enter),
    clusterMs: host.clusterMs,
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    randomSeed: () => randomInt(2 ** 47),
    defer: (task) => void setImmediate(enter, task),
    keepState: (index, done) => void keepState(index).then((error) => enter(() => done(error))),
    log: (level, message) => host.log?.[level](message),
  });

  function* backupChunks(): Generator<Uint8Array> {
    if (isClosed) throw new Error("the node has stopped");
    const metadata = backupMetadataOf(host.clusterName, hosted);
    for (const { bytes } of backupOf(metadata, hosted.machine.snapshot())) {
      yield bytes;
      // The state machine may be closed by now.
      if (isClosed) throw new Error("the node has stopped");
    }
  }

  /** Writes the state as a backup, beside those of earlier repairs. */
  async function keepState(divergedIndex: number): Promise<Error | null> {
    // The retries of one repair must not fill the disk.
    if (keptIndex === divergedIndex) return null;
    const stem = join(hosted.dataDir, `diverged-${divergedIndex}`);
    let file = `${stem}.backup`;
    for (let count = 2; existsSync(file); count += 1) file = `${stem}-${count}.backup`;
    try {
      await writeFile(`${file}.part`, backupChunks(), { mode: 0o600, flush: true });
      await rename(`${file}.part`, file);
      keptIndex = divergedIndex;
      host.log?.warn(`saved this node's state in ${file}; delete that file after inspecting it`);
      return null;
    } catch (cause) {
      await Promise.allSettled([rm(`${file}.part`)]);
      const message = `cannot keep this node's state in ${file}: ${(cause as Error).message}`;
      host.log?.error(message);
      return new Error(message, { cause });
    }
  }

  const stopTicks = host.onTimeAdvance(() => coordinator.tick());
  const stopObserving = observeDivergence(replica, node, host);
  return {
    coordinator,
    close() {
      isClosed = true;
      stopTicks();
      stopObserving();
      coordinator.close();
    },
  };
}
