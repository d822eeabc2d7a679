/**
 * Tests that data directories written by a released version are recovered completely, without
 * starting a node process.
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openDisk, type OpenedDisk } from "@raftarium/disk";
import { createKv, decodeResult, encodePut, encodeResult } from "@raftarium/kv";
import { loggedCommand, withSessions } from "@raftarium/node";
import { openStorage, type OpenedStorage } from "@raftarium/storage";
import { expect, test } from "vitest";
import * as content from "../support/fixtures/format-1/content.ts";

const { bytes, keyOf, valueOf } = content;
const directory = mkdtempSync(join(tmpdir(), "raftarium-directory-"));

function toPromise<T>(
  start: (done: (error: unknown, value: T | null) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => (value === null ? reject(error) : resolve(value)));
  });
}

function readSnapshot(storage: OpenedStorage, write: (chunk: Uint8Array) => void): Promise<void> {
  const index = storage.recovered.snapshot?.index ?? 0;
  return new Promise((resolve, reject) => {
    const readFrom = (offset: number): void =>
      storage.readSnapshotChunk(index, offset, 1000, (data, last) => {
        if (data === null) {
          reject(new Error(`no snapshot ${index}`));
          return;
        }
        write(data);
        if (last) resolve();
        else readFrom(offset + data.length);
      });
    readFrom(0);
  });
}

test.each([1, 2, 3])(
  "node %i's format 1 data directory is recovered with all keys and its client session",
  async (nodeId) => {
    const dataDir = join(directory, `node-${nodeId}`);
    content.copyDataDirectory(nodeId, dataDir);
    const opened = await toPromise<OpenedDisk>((done) => openDisk(dataDir, done));
    const { cluster, limits } = content.SETTINGS;
    const onFatal = ({ message }: { message: string }): void => expect.fail(message);
    const options = {
      disk: opened.disk,
      cluster,
      nodeId,
      segmentBytes: limits.segmentBytes,
      onFatal,
    };
    const storage = await toPromise<OpenedStorage>((done) => openStorage(options, done));

    expect(storage.recovered.snapshot?.index).toBe(150);
    const kv = createKv();
    const stateMachine = withSessions(kv, { encode: encodeResult, decode: decodeResult });
    const restoring = stateMachine.restore();
    await readSnapshot(storage, (chunk) => restoring.write(chunk));
    restoring.end();
    for (const { index, kind, data } of storage.recovered.entries) {
      if (kind === "command") stateMachine.apply(data, index);
    }

    const all = kv.range({ kind: "range", key: bytes("key/"), rangeEnd: bytes("key0") });
    expect(all).toMatchObject({ ok: true, response: { count: content.KEY_COUNT } });
    for (let number = 0; number < content.KEY_COUNT; number += 1) {
      const found = kv.range({ kind: "range", key: keyOf(number) });
      expect(found).toMatchObject({ response: { kvs: [{ value: valueOf(number), version: 1 }] } });
    }
    expect(kv.range({ kind: "range", key: bytes("deleted") })).toMatchObject({
      response: { kvs: [] },
    });
    expect(kv.stats().compactedRevision).toBe(content.COMPACTED_REVISION);
    const position = { session: content.SESSION, sequence: 1, answeredThrough: 0 };
    const retried = loggedCommand(encodePut(bytes("once"), bytes("yes")), position);
    expect(stateMachine.apply(retried, 1000).result).toMatchObject({
      ok: true,
      response: { revision: 2 },
    });
    expect(kv.stats().revision).toBe(204);

    await new Promise<void>((resolve) => storage.close(resolve));
    opened.unlock();
  },
);
