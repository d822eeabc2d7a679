/**
 * Tests that error strings match etcd's exactly. etcd's Go client identifies an error by its full
 * text, so one extra word makes `errors.Is(err, rpctypes.ErrNoSpace)` false. `etcd-errors.txt`
 * lists the errors in etcd's api/v3rpc/rpctypes with their codes. Our client must classify each.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Status } from "@raftarium/protocol/rpc";
import { causeOfAttempt, outcomeOfAttempt } from "../../../packages/client-core/src/outcome.ts";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "../../..");
const known = readFileSync(join(import.meta.dirname, "etcd-errors.txt"), "utf8")
  .trim()
  .split("\n")
  .map((line) => line.split("\t") as [code: keyof typeof Status, message: string]);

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
  const allowed = new Set([...known.map(([, message]) => message), ...UNKNOWN_TO_CLIENTS]);
  expect(errorStrings.filter((text) => text !== undefined && !allowed.has(text))).toEqual([]);
});

/** etcd returns every other error without applying the request, and the client does not retry it. */
const CLASSES: Readonly<Record<string, readonly string[]>> = {
  "failed, temporary": ["rpc not supported for learner"],
  "failed, state-machine": [
    "member not found",
    "mvcc: required revision has been compacted",
    "mvcc: required revision is a future revision",
    "requested lease not found",
    "too large lease TTL",
  ],
  "unknown, permanent": ["corrupt cluster"],
  "unknown, temporary": [
    "context deadline exceeded",
    "leader changed",
    // etcd applies the write that exceeds its quota, and then returns this error.
    "mvcc: database space exceeded",
    "no leader",
    "request canceled",
    "request timed out",
    "request timed out, possibly due to connection lost",
    "request timed out, possibly due to previous leader failure",
    "request timed out, waiting for the applied index took too long",
    "server stopped",
    "too many requests",
    "unhealthy cluster",
    "watch canceled",
  ],
};

test.each(known)("the client classifies %s with '%s'", (name, details) => {
  const error = { code: Status[name], details, trailers: {} };
  const text = details.replace("etcdserver: ", "");
  const expected = Object.keys(CLASSES).find((key) => CLASSES[key]!.includes(text));
  expect(`${outcomeOfAttempt(error)}, ${causeOfAttempt(error)}`).toBe(
    expected ?? "failed, permanent",
  );
});
