/** Tests which old recordings a drill deletes. */
import { mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { nextRecordingPath } from "./recordings.ts";

test("a new recording replaces the oldest one that the user did not name", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-recordings-"));
  const generated = Array.from({ length: 10 }, (_, pid) => `2020-01-01T000000-${pid}.jsonl.gz`);
  for (const name of ["1-outage.jsonl.gz", ...generated]) writeFileSync(join(directory, name), "");
  nextRecordingPath(directory);
  expect(readdirSync(directory).toSorted()).toEqual(["1-outage.jsonl.gz", ...generated.slice(1)]);
});
