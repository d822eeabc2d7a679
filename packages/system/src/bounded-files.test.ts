/** What has no end is refused, in bounded memory. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readCertificates, readSmallFile, upTo } from "./bounded-files.ts";

test("a device is no small file, and what can't be read says why", () => {
  expect(() => readSmallFile("/dev/zero")).toThrow("expected at most 256 KiB, got more");
  expect(readSmallFile("/dev/null")).toHaveLength(0);
  expect(() => readSmallFile("/dev/none")).toThrow("ENOENT");
});

test("certificates may be a system's list of authorities, with a company's own", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-authorities-"));
  const file = join(directory, "ca.crt");
  writeFileSync(file, "A".repeat(500_000));
  expect(readCertificates(file)).toHaveLength(500_000);
  expect(() => readCertificates("/dev/zero")).toThrow("expected at most 4 MiB, got more");
});

test("a stream is read up to its limit, and not beyond", async () => {
  let given = 0;
  const endless = (async function* () {
    for (;;) {
      given += 1;
      yield "1234567890";
    }
  })();
  const read = async (): Promise<void> => {
    for await (const piece of upTo(endless, 1024)) expect(piece).toHaveLength(10);
  };
  await expect(read()).rejects.toThrow("expected at most 1 KiB, got more");
  expect(given).toBe(103);
});
