/** Tests how `replaceFile` treats the temporary files of other calls. */
import { mkdtempSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { replaceFile } from "./replace-file.ts";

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
