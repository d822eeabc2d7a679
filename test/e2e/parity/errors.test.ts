/**
 * etcd's Go client knows an error by its whole text: `errors.Is(err, rpctypes.ErrNoSpace)` is false for
 * a text with one word more. `etcd-errors.txt` has those of etcd's api/v3rpc/rpctypes.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "../../..");
const known = readFileSync(join(import.meta.dirname, "etcd-errors.txt"), "utf8")
  .trim()
  .split("\n");

/** etcd has it, but no client knows it. */
const UNKNOWN_TO_CLIENTS = ["etcdserver: request timed out, leader transfer took too long"];

test("what a node says in etcd's name is one of etcd's errors, to the letter", () => {
  const files = globSync("packages/{server,kv}/src/**/*.ts", { cwd: root });
  const sources = files.filter((file) => !file.endsWith(".test.ts"));
  const said = sources.flatMap((file) => {
    const text = readFileSync(join(root, file), "utf8");
    return [...text.matchAll(/["`](etcdserver: [^"`]*)["`]/g)].map(([, found]) => found);
  });
  expect(said.length).toBeGreaterThan(25);
  const allowed = new Set([...known, ...UNKNOWN_TO_CLIENTS]);
  expect(said.filter((text) => text !== undefined && !allowed.has(text))).toEqual([]);
});
