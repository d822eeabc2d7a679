/** Tests the staleness check for build output. */
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { isStale } from "./stale.ts";

let root = "";

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "raftarium-stale-"));
  write("pnpm-lock.yaml", 1);
  write("app/src/main.ts", 2);
  write("app/dist/main.js", 10);
});

afterEach(() => rmSync(root, { recursive: true, force: true }));

function write(path: string, atSeconds: number): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), "");
  utimesSync(join(root, path), atSeconds, atSeconds);
}

const stale = () => isStale(root, join(root, "app/dist/main.js"), ["app"]);

test("a build that is newer than all its sources is not stale", () => {
  expect(stale()).toBe(false);
});

test("changes to tests, node_modules and dist do not make a build stale", () => {
  write("app/src/main.test.ts", 20);
  write("app/node_modules/dependency/index.js", 20);
  write("app/dist/other.js", 20);
  expect(stale()).toBe(false);
});

test("a newer source file at any depth, or a newer lock file, makes a build stale", () => {
  write("app/src/a/b/c.css", 20);
  expect(stale()).toBe(true);
  write("app/src/a/b/c.css", 5);
  expect(stale()).toBe(false);
  write("pnpm-lock.yaml", 20);
  expect(stale()).toBe(true);
});

test("a missing build is stale", () => {
  rmSync(join(root, "app/dist/main.js"));
  expect(stale()).toBe(true);
});
