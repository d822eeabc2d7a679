/** Tests how `replaceFile` treats symbolic links, and the temporary files of other calls. */
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { isNodeFile } from "./node-files.ts";
import { describeMissingDirectory, replaceFile } from "./replace-file.ts";

test("the temporary files of killed calls are removed, and similar files stay", async () => {
  const directory = mkdtempSync(join(tmpdir(), "replace-"));
  const kept = ["a.db.notes.part", "a.db.part", "b.db.0123abcd.part", "xa.db.0123abcd.part"];
  for (const name of [...kept, "a.db.0123abcd.part", "a.db.ffffffff.part"])
    writeFileSync(join(directory, name), "partial");
  await replaceFile(join(directory, "a.db"), Readable.from([Buffer.from("new")]));
  expect(readdirSync(directory).toSorted()).toEqual(["a.db", ...kept]);
});

test("a call completes although an overlapping one has removed its temporary file", async () => {
  const directory = mkdtempSync(join(tmpdir(), "replace-"));
  const path = join(directory, "a.db");
  async function* slowChunks(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("before ");
    await replaceFile(path, Readable.from([Buffer.from("other")]));
    expect(readFileSync(path, "utf8")).toBe("other");
    yield Buffer.from("after");
  }
  await replaceFile(path, slowChunks());
  expect([readdirSync(directory), readFileSync(path, "utf8")]).toEqual([["a.db"], "before after"]);
  if (process.platform !== "win32") expect(statSync(path).mode & 0o777).toBe(0o600);
});

test("a chain of symbolic links stays, and its target is created and then replaced", async () => {
  const directory = mkdtempSync(join(tmpdir(), "replace-"));
  const [link, disk] = [join(directory, "a.db"), join(directory, "disk")];
  symlinkSync("b.db", link);
  symlinkSync(join(disk, "c.db"), join(directory, "b.db"));
  expect(await describeMissingDirectory(link)).toContain(`expected the directory ${disk},`);
  mkdirSync(disk);
  for (const text of ["first", "second"]) {
    await replaceFile(link, Readable.from([Buffer.from(text)]));
    expect([readlinkSync(link), readFileSync(join(disk, "c.db"), "utf8")]).toEqual(["b.db", text]);
  }
});

test("a cycle of symbolic links is an error", async () => {
  const link = join(mkdtempSync(join(tmpdir(), "replace-")), "a.db");
  symlinkSync("a.db", link);
  await expect(replaceFile(link, Readable.from([]))).rejects.toThrow("ELOOP");
});

test("a link to a file that a node has yet to write counts as that node's file", () => {
  const directory = mkdtempSync(join(tmpdir(), "replace-"));
  writeFileSync(join(directory, "lock.db"), "");
  symlinkSync("restoring", join(directory, "a.db"));
  expect(isNodeFile(join(directory, "a.db"))).toBe(true);
});
