/** Tests that the gate of a real node tells the drill about the calls that waited for it. */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startChildProcess, stopChildProcess } from "./spawn.ts";

const MAIN = join(import.meta.dirname, "../../../apps/drill/src/main.ts");
/** This program reads at every node, and its argument is the timeout of a read. */
const READER = `
  setInterval(() => {
    for (const endpoint of process.env.ETCD_ENDPOINTS.split(",")) {
      const signal = AbortSignal.timeout(Number(process.argv[1]));
      fetch("http://" + endpoint + "/v3/kv/range", { method: "POST", body: '{"key":"YQ=="}', signal })
        .then((response) => response.text())
        .catch(() => {});
    }
  }, 1000);`;

test.each([
  [600_000, 1, /its node freezes .* the program's calls kept waiting/],
  [3000, 0, /its node freezes .* ok\b/],
])(
  "a strict drill of a program whose reads time out after %i ms exits with %i",
  async (ms, exitCode, row) => {
    const options = [
      "--strict",
      "--only",
      "frozen-node",
      "--recording",
      join(tmpdir(), "run.jsonl.gz"),
    ];
    const program = [process.execPath, "--eval", READER, String(ms)];
    const drill = startChildProcess(process.execPath, [MAIN, ...options, "--", ...program]);
    onTestFinished(() => stopChildProcess(drill));
    expect(await drill.ended, drill.output()).toBe(exitCode);
    expect(drill.output()).toMatch(row);
  },
);
