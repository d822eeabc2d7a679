/** Tests the real file system's code under power losses, short transfers and errors. */
import { mkdirSync, mkdtempSync, realpathSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test, vi } from "vitest";

import { FaultyDisk, NodeDisk, createDataDirectory, openDisk } from "../index.ts";
import { testDisk, testOpenDisk } from "../testing/disk-tests.ts";
import { RecordedDirectory, type FileCall } from "../testing/index.ts";

testDisk("NodeDisk", (root) => new NodeDisk(root));
testDisk("FaultyDisk", (root) => new FaultyDisk(new NodeDisk(root), (_, task) => task()));
testOpenDisk(openDisk);

const DATA_DIR = "a/b/data";
const temporaryRoot = () => realpathSync(mkdtempSync(join(tmpdir(), "raftarium-durability-")));

test.each([DATA_DIR, "link"])(
  "a directory that the user has just created becomes durable as %s",
  async (path) => {
    const root = temporaryRoot();
    using directory = new RecordedDirectory(root);
    mkdirSync(join(root, DATA_DIR), { recursive: true });
    symlinkSync(DATA_DIR, join(root, "link"));
    await promisify(createDataDirectory)(join(root, path));
    expect(directory.afterPowerLoss().has(DATA_DIR)).toBe(true);
  },
);

test.each([
  ["cannot be read", "open", "EACCES"],
  ["cannot be synced", "fsync", "EINVAL"],
  ["is read-only", "fsync", "EROFS"],
])("an ancestor that %s is skipped, and the others are synced", async (_, failedName, code) => {
  const root = temporaryRoot();
  using directory = new RecordedDirectory(root);
  const onCall = vi.fn(({ name, path }: FileCall) =>
    name === failedName && path === "a" ? code : undefined,
  );
  directory.faults = { onCall };
  await promisify(createDataDirectory)(join(root, DATA_DIR));
  expect(onCall).toHaveReturnedWith(code);
  for (const path of ["a/b", "."]) expect(onCall).toHaveBeenCalledWith({ name: "fsync", path });
});

test("a write resumes at the right byte wherever a short write has ended", async () => {
  const buffers = ["abc", "", "d", "efgh"].map((text) => Buffer.from(text));
  for (let count = 1; count < 8; count += 1) {
    const root = temporaryRoot();
    const disk = new NodeDisk(root);
    using directory = new RecordedDirectory(root);
    directory.faults = { transferredBytes: (requested) => Math.min(requested, count) };
    const file = (await promisify(disk.open.bind(disk))("file", "create"))!;
    await promisify(file.writeThrough.bind(file))(buffers, 1);
    await promisify(file.close.bind(file))();
    expect(String(directory.afterPowerLoss("kept").get("file"))).toBe("\0abcdefgh");
  }
});
