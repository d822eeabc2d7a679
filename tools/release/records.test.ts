/** Tests how the records of releases are listed and stored. */
import { describe, expect, test } from "vitest";
import { findChangelogMismatches } from "./records.ts";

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
