/** Tests a read-only checkout, such as one that was installed system-wide. */
import { chmodSync, mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { buildDirectory } from "./web-ui/build-directory.ts";
import { prepareClusterDirectory } from "./local/cluster-directory.ts";

const isRoot = process.geteuid?.() === 0;
let checkout = "";

beforeAll(() => {
  checkout = mkdtempSync(join(tmpdir(), "raftarium-unwritable-"));
  mkdirSync(join(checkout, "app/dist"), { recursive: true });
  for (const path of ["app/dist", "app", ""]) chmodSync(join(checkout, path), 0o555);
  // Root ignores file permissions, so switch to an unprivileged user.
  if (isRoot) process.seteuid?.(65_534);
});

beforeEach(({ skip }) =>
  skip(process.platform === "win32", "folders have no mode bits on Windows"),
);

afterAll(() => {
  if (isRoot) process.seteuid?.(0);
  for (const path of ["", "app", "app/dist"]) chmodSync(join(checkout, path), 0o755);
});

test("build output goes to the data directory, if there is one, when the checkout is read-only", () => {
  const dist = join(checkout, "app/dist");
  expect(buildDirectory(dist, "/data")).toBe("/data/built/dist");
  expect(buildDirectory(join(checkout, "app/new/page"), "/data")).toBe("/data/built/page");
  expect(buildDirectory(dist, null)).toBe(dist);
  expect(buildDirectory(join(tmpdir(), "raftarium-new"), "/data")).toBe(
    join(tmpdir(), "raftarium-new"),
  );
});

test.each([
  [null, "choose one with --data-dir"],
  ["data", "choose another with --data-dir"],
])(
  "an unwritable data directory (--data-dir %s) is reported with a remedy",
  async (name, advice) => {
    const options = { nodes: 1, leaseReads: false, prefer: null, port: 0, anyPorts: true };
    const dataDir = name === null ? null : join(checkout, name);
    const prepared = prepareClusterDirectory({ ...options, dataDir, freshDir: checkout });
    await expect(prepared).rejects.toThrow(`expected a writable directory, got EACCES; ${advice}`);
  },
);
