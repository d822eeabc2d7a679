/**
 * Implements `pnpm pack:release --out DIR`, which builds `DIR/raftarium-VERSION.tgz` for `npm
 * install`.
 */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { packRelease } from "./tarball.ts";

const USAGE = `usage: pnpm pack:release --out DIR

Builds the package raftarium as DIR/raftarium-VERSION.tgz.
`;
const EXIT_USAGE = 64;

const root = resolve(import.meta.dirname, "../../..");

/** Returns the output directory, or null if `--help` was given. */
function parseOutDir(): string | null {
  const { out, help = false } = parseArgs({
    options: { out: { type: "string" }, help: { type: "boolean", short: "h" } },
  }).values;
  if (help) return null;
  if (out === undefined) throw new Error("expected --out DIR, got none");
  return resolve(out);
}

async function main(): Promise<void> {
  let out: string | null;
  try {
    out = parseOutDir();
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${USAGE}`);
    process.exitCode = EXIT_USAGE;
    return;
  }
  if (out === null) {
    process.stdout.write(USAGE);
    return;
  }
  const file = await packRelease(root, out);
  process.stdout.write(`${file} (${(statSync(file).size / 1e6).toFixed(2)} MB)\n`);
}

await main();
