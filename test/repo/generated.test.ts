/**
 * Checks that the generated code matches its sources. The generators write to a temporary directory,
 * because other tests read the checkout at the same time.
 */
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { globSync, mkdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { expect, test } from "vitest";
import { scriptOf } from "../support/subprocess.ts";

const root = join(import.meta.dirname, "../..");

/** The PATH of a globally installed buf, which lacks the programs of our dependencies. */
const PATH = [dirname(process.execPath), ...process.env["PATH"]!.split(delimiter)]
  .filter((folder) => !folder.endsWith(".bin"))
  .join(delimiter);

function expectSuccess(...args: string[]): void {
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, {
    cwd: root,
    env: { ...process.env, PATH },
    encoding: "utf8",
  });
  expect(status, `${stdout}${stderr}${error?.message ?? ""}`).toBe(0);
}

/** Returns a hash of each file under a folder, by its relative path. */
function hashesIn(folder: string): Record<string, string> {
  const paths = globSync("**/*.*", { cwd: folder });
  return Object.fromEntries(
    paths.map((path) => [path, hash("sha1", readFileSync(join(folder, path)))]),
  );
}

function expectUpToDate(folder: string): void {
  expect(hashesIn(join(root, folder))).toEqual(hashesIn(join(tmpdir(), folder)));
}

test("the code generated from the protos is up to date (if not, run `pnpm generate`)", () => {
  expectSuccess(scriptOf("buf"), "generate", "--output", tmpdir());
  expectUpToDate("packages/protocol/src/gen");
});

test("the history viewer's bundle is up to date (if not, run `pnpm generate`)", () => {
  const folder = "packages/linearizability/src/gen";
  const output = join(tmpdir(), folder);
  mkdirSync(output, { recursive: true });
  expectSuccess("packages/linearizability/bin/bundle-page.ts", output);
  expectUpToDate(folder);
});
