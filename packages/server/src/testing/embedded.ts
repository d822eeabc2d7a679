/** Helpers for the tests of embedded nodes. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { StartOptions, RaftError } from "../embedded/index.ts";

/** A long request timeout, so that no request times out on a slow host. */
export const SLOW_HOST_TIMING = { requestTimeoutMs: 120_000 };

/** Returns the options of a node in a single-node cluster, with a temporary data directory. */
export function singleNodeOptions(): StartOptions {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-embedded-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  return {
    id: 1,
    listen: "127.0.0.1:0",
    peers: [{ id: 1, address: "127.0.0.1:0" }],
    dataDir,
    timing: SLOW_HOST_TIMING,
  };
}

export const expectRaftError = (promise: Promise<unknown>): Promise<RaftError> =>
  promise.then(
    (value) => expect.fail(`expected an error, got ${String(value)}`),
    (error: RaftError) => error,
  );

/** The options of `expect.poll`. */
export const EXPECT_POLL_OPTIONS = { timeout: 60_000, interval: 10 };
