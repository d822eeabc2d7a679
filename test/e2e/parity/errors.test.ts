/**
 * Tests that error strings match etcd's exactly. etcd's Go client identifies an error by its full
 * text, so one extra word makes `errors.Is(err, rpctypes.ErrNoSpace)` false. `etcd-errors.txt`
 * lists the errors in etcd's api/v3rpc/rpctypes.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "../../..");
const known = readFileSync(join(import.meta.dirname, "etcd-errors.txt"), "utf8")
  .trim()
  .split("\n");

/** Errors that the etcd server returns but that rpctypes does not define. */
const UNKNOWN_TO_CLIENTS = ["etcdserver: request timed out, leader transfer took too long"];

test("every error string with the etcdserver prefix exactly matches one of etcd's errors", () => {
  const files = globSync("packages/{server,kv}/src/**/*.ts", { cwd: root });
  const sources = files.filter((file) => !file.endsWith(".test.ts"));
  const errorStrings = sources.flatMap((file) => {
    const text = readFileSync(join(root, file), "utf8");
    return [...text.matchAll(/["`](etcdserver: [^"`]*)["`]/g)].map(([, found]) => found);
  });
  expect(errorStrings.length).toBeGreaterThan(25);
  const allowed = new Set([...known, ...UNKNOWN_TO_CLIENTS]);
  expect(errorStrings.filter((text) => text !== undefined && !allowed.has(text))).toEqual([]);
});
