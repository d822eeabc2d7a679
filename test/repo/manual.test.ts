/** Checks the structure of the manual, and the version that it names. */
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, test } from "vitest";
import { filesMatching } from "../support/files.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const { version, engines } = JSON.parse(read("package.json")) as {
  version: string;
  engines: { node: string };
};

/** Returns the matches of `pattern` in the files, each with the name of its file. */
const matchesIn = (files: string[], pattern: RegExp): string[] =>
  files.flatMap((file) => [...read(file).matchAll(pattern)].map(([text]) => `${file}: ${text}`));

test("the index of the manual lists every page", () => {
  const listed = [...read("docs/README.md").matchAll(/^- \[.+?\]\((.+?)\)/gm)].map(
    ([, link = ""]) => posix.join("docs", link),
  );
  expect(filesMatching("docs/*/**/*.md").filter((page) => !listed.includes(page))).toEqual([]);
});

test("no document runs `npx raftarium`, which could fetch a foreign package", () => {
  expect(matchesIn(filesMatching("**/*.md"), /npx raftarium.*/g)).toEqual([]);
});

test("only the root package.json defines a version", () => {
  expect(matchesIn(filesMatching("*/**/package.json"), /^ {2}"version".*/gm)).toEqual([]);
});

test("the changelog and the install commands name the current version", () => {
  expect(read("CHANGELOG.md")).toMatch(
    new RegExp(`^## ${version} \\(\\d{4}-\\d\\d-\\d\\d\\)$`, "m"),
  );
  const tarballs = matchesIn(filesMatching("**/*.md"), /raftarium-\d[\d.]*\.tgz/g);
  expect(tarballs).toContain(`README.md: raftarium-${version}.tgz`);
  expect(tarballs.filter((match) => !match.endsWith(`-${version}.tgz`))).toEqual([]);
});

test("the README and the manual require the same Node.js as package.json", () => {
  const stated = matchesIn(filesMatching("README.md", "docs/**/*.md"), /Node\.js [\d.]+ or newer/g);
  const required = `Node.js ${engines.node.replace(">=", "")} or newer`;
  expect(stated).toContain(`README.md: ${required}`);
  expect(stated.filter((match) => !match.endsWith(required))).toEqual([]);
});
