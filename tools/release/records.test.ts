/** Tests how the records of releases are listed and stored. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { findChangelogMismatches, formatLines, ReleaseRecord, releaseRecords } from "./records.ts";

describe("the records of several releases", () => {
  let directory: string;
  const pathOf = (file: string): string => join(directory, file);
  const storedNames = (): string => readFileSync(pathOf("names.txt"), "utf8");

  function record(version: string, names: readonly string[]): void {
    const files = { "names.txt": formatLines(names), "links.json": "{}\n" };
    new ReleaseRecord(version, directory).write("commit", files);
  }

  const namesByRelease = (): [string, string[]][] =>
    releaseRecords(directory).map((each) => [each.version, each.lines("names.txt")]);

  const editedFiles = (): string[] =>
    releaseRecords(directory).flatMap((each) =>
      each.editedFiles().map((file) => `${each.version} ${file}`),
    );

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "records-"));
    record("0.9.0", ["kept", "old"]);
    record("0.10.0", ["kept", "new"]);
  });

  test("a new release changes only the rows of the lines that it adds or removes", () => {
    expect(storedNames()).toBe("+0.9.0\tkept\n+0.10.0\tnew\n+0.9.0 -0.10.0\told\n");
    record("0.11.0", ["added", "kept", "old"]);
    expect(storedNames()).toBe(
      "+0.11.0\tadded\n+0.9.0\tkept\n+0.10.0 -0.11.0\tnew\n+0.9.0 -0.10.0 +0.11.0\told\n",
    );
    expect(namesByRelease()).toEqual([
      ["0.11.0", ["added", "kept", "old"]],
      ["0.10.0", ["kept", "new"]],
      ["0.9.0", ["kept", "old"]],
    ]);
    expect(editedFiles()).toEqual([]);
  });

  test("recording the latest release again leaves no trace of its earlier lines", () => {
    record("0.10.0", ["fixed", "kept", "old"]);
    expect(storedNames()).toBe("+0.10.0\tfixed\n+0.9.0\tkept\n+0.9.0\told\n");
    expect(editedFiles()).toEqual([]);
  });

  test("recording an earlier release again does not change the lines of a later one", () => {
    record("0.9.0", ["fixed"]);
    expect(namesByRelease()).toEqual([
      ["0.10.0", ["kept", "new"]],
      ["0.9.0", ["fixed"]],
    ]);
    expect(editedFiles()).toEqual([]);
  });

  test.each([
    ["a deleted row", "+0.9.0\tkept\n", "", ["0.10.0 names.txt", "0.9.0 names.txt"]],
    ["a changed line", "old", "other", ["0.9.0 names.txt"]],
    ["a changed release", "+0.9.0\tkept", "+0.9.0 -0.10.0\tkept", ["0.10.0 names.txt"]],
  ])("%s counts as an edit of each record that it affects", (_, from, to, edited) => {
    writeFileSync(pathOf("names.txt"), storedNames().replace(from, to));
    expect(editedFiles()).toEqual(edited);
  });

  test("a changed, added or deleted file counts as an edit", () => {
    writeFileSync(pathOf("0.10.0/links.json"), "[]\n");
    writeFileSync(pathOf("0.9.0/notes.md"), "");
    rmSync(pathOf("0.9.0/links.json"));
    expect(editedFiles()).toEqual(["0.10.0 links.json", "0.9.0 notes.md", "0.9.0 links.json"]);
  });

  test("a row without releases is refused with its line number", () => {
    writeFileSync(pathOf("names.txt"), `${storedNames()}unmarked\n`);
    expect(namesByRelease).toThrow("names.txt:4: expected releases, a tab and a line");
  });
});

describe("the comparison of the changelog with the records", () => {
  const compare = (sections: readonly string[]): string[] =>
    findChangelogMismatches(sections.map((title) => `## ${title}\n\n### Fixed\n`).join("\n"), [
      "0.3.0",
      "0.2.0",
    ]);

  test.each([
    ["after a release", ["0.3.0 (2026-12-27)", "0.2.0", "0.1.0"]],
    ["between releases", ["Unreleased", "0.3.0", "0.2.0", "0.1.0"]],
    ["before a release is recorded", ["0.4.0", "0.3.0", "0.2.0", "0.1.0"]],
  ])("passes %s", (_, sections) => {
    expect(compare(sections)).toEqual([]);
  });

  test.each([
    ["a removed section", ["0.3.0"], "a section for 0.2.0"],
    ["a renamed first section", ["Unreleased", "0.2.0"], "a section for 0.3.0"],
    ["a skipped record", ["Unreleased", "0.4.0", "0.3.0", "0.2.0"], "the section 0.4.0"],
  ])("reports %s", (_, sections, message) => {
    expect(compare(sections)).toEqual([expect.stringContaining(message)]);
  });
});
