/** Tests that a backup of a state on disk records the highest index that a client may have received. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openBackup } from "../data-dir/backup-file.ts";
import { serviceHostOf } from "../services/host.ts";
import { protectStoredState } from "./replaced-state.ts";

/** A custom state machine whose database has applied index 100. */
const hosted = {
  kind: "custom",
  machine: { snapshot: () => [Uint8Array.of(1)].values() },
  replica: {
    isOnDisk: true,
    startIndex: 100,
    storedIndex: 100,
    state: { timeMs: 5, commandNumber: 0 },
  },
};

const INDEXES = [
  [7, 100],
  [500, 500],
];

const temporaryPath = () => join(mkdtempSync(join(tmpdir(), "raftarium-backup-")), "data");

async function metadataOf(file: string) {
  const backup = await openBackup(file);
  await backup.close();
  return backup.metadata;
}

test.each(INDEXES)(
  "a backup at applied index %i records index %i",
  async (appliedIndex, expected) => {
    const node = { basicStatus: () => ({ appliedIndex, term: 1 }) };
    const host = serviceHostOf({ clusterName: "demo" } as never, { ...hosted, node } as never);
    const file = temporaryPath();
    writeFileSync(file, Buffer.concat([...host.backup()].map(({ bytes }) => bytes)));
    expect(await metadataOf(file)).toMatchObject({ index: expected, term: 1, timeMs: 5 });
  },
);

test.each(INDEXES)(
  "a restore that begins at index %i saves the replaced state with index %i",
  async (index, expected) => {
    const dataDir = temporaryPath();
    await protectStoredState(
      [{ cluster: "demo", dataDir } as never],
      hosted as never,
      { index, term: 1, timeMs: 0 },
      { confirm: () => Promise.resolve(true), warn: () => undefined },
    );
    expect((await metadataOf(`${dataDir}.replaced-100.backup`)).index).toBe(expected);
  },
);
