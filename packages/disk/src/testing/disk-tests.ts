/** Tests a Disk on real files against the promises of the Disk port. */
import { mkdirSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import type { Disk, DiskCallback, DiskFile } from "@raftarium/storage";
import { expect, test } from "vitest";

import type { openDisk } from "../directory.ts";
import { withoutInterception } from "./intercept.ts";
import { checkIoErrors, checkPowerLosses, checkShortTransfers } from "./scenario.ts";
import type { DiskScenario } from "./scenario.ts";

/** Rejects if the operation reports an error. */
function perform<Result = undefined>(
  operation: (done: DiskCallback<[result: Result]> & DiskCallback) => void,
): Promise<Result> {
  const result = promisify(operation as (done: (error: unknown, result: Result) => void) => void)();
  return result.catch((error: { readonly code: string }) => Promise.reject(new Error(error.code)));
}

const toBuffers = (...texts: string[]): Buffer[] => texts.map((text) => Buffer.from(text));

/** A file's name and the beginning of its content, or null once that name is gone. */
type Ack = readonly [name: string, content: RegExp | null];

/** Uses every method of the port. An acknowledgment replaces the earlier ones for its name. */
function createScenario(createDisk: (root: string) => Disk): DiskScenario<Ack> {
  return {
    async run(root, acknowledge) {
      const disk = createDisk(root);
      const open = (name: string, mode: "create" | "existing"): Promise<DiskFile> =>
        perform<DiskFile>((done) => disk.open(name, mode, done));
      const file = await open("first", "create");
      await perform((done) => disk.allocate(file, 300_000, done));
      await perform((done) => file.write(toBuffers("a", "", "bcdefg", "hi"), 0, done));
      await perform((done) => file.sync(done));
      await perform((done) => disk.syncDirectory(done));
      acknowledge(["first", /^abcdefghi[^]{299991}$/]);
      await perform((done) => file.writeThrough(toBuffers("jk", "lmn", "o"), 9, done));
      acknowledge(["first", /^abcdefghijklmno/]);
      await perform((done) => file.close(done));

      const reopened = await open("first", "existing");
      await perform((done) => reopened.writeThrough(toBuffers("pqr"), 15, done));
      acknowledge(["first", /^abcdefghijklmnopqr/]);
      await perform((done) => reopened.truncate(18, done));
      await perform((done) => reopened.sync(done));
      acknowledge(["first", /^abcdefghijklmnopqr$/]);
      const data = await perform<Uint8Array>((done) => reopened.read(2, 100, done));
      expect(Buffer.from(data).toString()).toBe("cdefghijklmnopqr");
      await perform((done) => reopened.close(done));

      const second = await open("second", "create");
      await perform((done) => second.writeThrough(toBuffers("text"), 0, done));
      await perform((done) => second.close(done));
      await perform((done) => disk.rename("second", "third", done));
      await perform((done) => disk.syncDirectory(done));
      acknowledge(["third", /^text$/]);
      const fourth = await open("fourth", "create");
      await perform((done) => fourth.close(done));
      await perform((done) => disk.remove("fourth", done));
      await perform((done) => disk.syncDirectory(done));
      acknowledge(["fourth", null]);
      expect(await perform<unknown>((done) => disk.list(done))).toEqual([
        { path: "first", size: 18 },
        { path: "third", size: 4 },
      ]);
      expect(await perform<number>((done) => disk.freeBytes!(done))).toBeGreaterThan(0);
    },
    verify(root, acknowledged) {
      for (const [name, content] of new Map(acknowledged)) {
        if (content === null) expect(readdirSync(root)).not.toContain(name);
        else expect(content.test(readFileSync(join(root, name), "latin1")), name).toBe(true);
      }
    },
    isRepeatable: false,
  };
}

export function testDisk(name: string, createDisk: (root: string) => Disk): void {
  const scenario = createScenario(createDisk);

  test(`${name} keeps what it has synced or written through after a power loss`, async () => {
    expect(await checkPowerLosses(scenario)).toBeGreaterThan(5);
  });

  test(`${name} continues after a short read or write`, async () => {
    await expect(checkShortTransfers(scenario)).resolves.toBeUndefined();
  });

  test(`${name} reports an EIO of any call, and never retries it`, async () => {
    expect(await checkIoErrors(scenario)).toContainEqual({ name: "fdatasync", path: "first" });
  });
}

export function testOpenDisk(open: typeof openDisk): void {
  const opening: DiskScenario = {
    async run(root, acknowledge) {
      const opened = await promisify(open)(join(root, "a/b/data"));
      acknowledge(true);
      withoutInterception(() => opened!.unlock());
    },
    verify(root, acknowledged) {
      if (acknowledged.length > 0)
        expect(() => mkdirSync(join(root, "a/b/data"))).toThrow("EEXIST");
    },
    // The directory then counts as new, which only costs fsyncs.
    tolerates: ({ name, path }) => name === "access" && path.endsWith("lock.db"),
  };

  test("a new data directory and its new ancestors survive a power loss", async () => {
    expect(await checkPowerLosses(opening)).toBeGreaterThan(3);
  });

  test("openDisk fails after an EIO, and the next attempt makes the directory durable", async () => {
    expect(await checkIoErrors(opening)).toContainEqual({ name: "fsync", path: "a" });
  });
}
