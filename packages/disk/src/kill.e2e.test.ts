/** Tests that acknowledged entries survive when a real process is killed while it writes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import { openStorage, type OpenedStorage } from "@raftarium/storage";
import { beforeEach, expect, test } from "vitest";

import { NodeDisk } from "./index.ts";

const ROUNDS = 4;
let directory = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-kill-"));
});

/**
 * Runs the writer process, kills it after `lineCount` lines of output, and returns the last index
 * that it printed.
 */
async function appendAndKill(lineCount: number): Promise<number> {
  const program = fileURLToPath(new URL("testing/append-entries.ts", import.meta.url));
  const child = spawn(process.execPath, [program, directory], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(child, "exit");
  let lines = 0;
  let last = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    last = Number(line);
    lines += 1;
    if (lines === lineCount) child.kill("SIGKILL");
  }
  const [, signal] = await ended;
  expect(signal, "the process must be killed, not exit by itself").toBe("SIGKILL");
  return last;
}

function open(): Promise<OpenedStorage> {
  return new Promise((resolve, reject) => {
    const onFatal = (error: { message: string }): void => reject(new Error(error.message));
    const options = { disk: new NodeDisk(directory), cluster: "demo", nodeId: 1, onFatal };
    openStorage(options, (error, storage) => {
      if (storage === null) reject(new Error(error?.message));
      else resolve(storage);
    });
  });
}

test("kill -9 during writes loses no acknowledged entry", async () => {
  for (let round = 1; round <= ROUNDS; round += 1) {
    const appended = await appendAndKill(20 * round);
    const storage = await open();
    const { entries, hardState } = storage.recovered;
    expect(entries.length).toBeGreaterThanOrEqual(appended);
    expect(hardState).toEqual({ term: round, votedFor: 1, commitIndex: 0 });
    for (const [at, entry] of entries.entries()) {
      const data = new Uint8Array((at + 1) % 500).fill(at + 1);
      if (entry.index !== at + 1 || Buffer.compare(entry.data, data) !== 0) {
        throw new Error(
          `entry ${at + 1} was recovered with the wrong index (${entry.index}) or data`,
        );
      }
    }
    await new Promise<void>((resolve) => storage.close(resolve));
  }
});
