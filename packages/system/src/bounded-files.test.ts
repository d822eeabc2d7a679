/** Tests that endless files and streams are rejected in bounded memory. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { devNull, tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  readCertificates,
  readFileStart,
  readSmallFile,
  readSmallText,
  limitStream,
} from "./bounded-files.ts";

test("an endless device is rejected", ({ skip }) => {
  skip(process.platform === "win32", "Windows has no /dev/zero");
  expect(() => readSmallFile("/dev/zero")).toThrow("expected at most 256 KiB, got more");
  expect(() => readCertificates("/dev/zero")).toThrow("expected at most 4 MiB, got more");
});

test("a large file is named in the error of readSmallText, and its start can still be read", () => {
  const file = join(mkdtempSync(join(tmpdir(), "raftarium-record-")), "founders");
  writeFileSync(file, "ab".repeat(200_000));
  expect(() => readSmallText(file)).toThrow(`cannot read ${file}: expected at most 256 KiB`);
  expect(readFileStart(file, 3).toString()).toBe("aba");
});

test("readSmallFile reads an empty device and reports a missing file", () => {
  expect(readSmallFile(devNull)).toHaveLength(0);
  expect(() => readSmallFile(join(tmpdir(), "none"))).toThrow("ENOENT");
});

test("readCertificates accepts a large CA bundle", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-authorities-"));
  const file = join(directory, "ca.crt");
  writeFileSync(file, "A".repeat(500_000));
  expect(readCertificates(file)).toHaveLength(500_000);
});

test("limitStream stops reading an endless stream as soon as it exceeds the limit", async () => {
  let chunkCount = 0;
  const endless = (async function* () {
    for (;;) {
      chunkCount += 1;
      yield "1234567890";
    }
  })();
  const read = async (): Promise<void> => {
    for await (const chunk of limitStream(endless, 1024)) expect(chunk).toHaveLength(10);
  };
  await expect(read()).rejects.toThrow("expected at most 1 KiB, got more");
  expect(chunkCount).toBe(103);
});
