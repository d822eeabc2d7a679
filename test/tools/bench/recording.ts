/**
 * `node test/tools/bench/recording.ts [--minutes N] [--json]`: a long recording: how soon it opens, how soon
 * any moment of it is shown, and how much memory that takes, in a process that does nothing else.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createRecording, type Playback } from "@raftarium/recording";
import { openRecording } from "@raftarium/recording/file";
import { hour } from "../../support/fixtures/hour.ts";
import { quantile } from "./load.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    json: { type: "boolean", default: false },
    /** Of the process that measures. */
    open: { type: "string" },
  },
});
const SEEKS = 200;

if (values.open === undefined) {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-recording-"));
  const path = join(directory, "hour.jsonl.gz");
  writeFileSync(path, (await hour(Number(values.minutes))).file);
  const args = ["--expose-gc", import.meta.filename, "--open", path];
  const { status } = spawnSync(process.execPath, [...args, ...(values.json ? ["--json"] : [])], {
    stdio: "inherit",
  });
  rmSync(directory, { recursive: true });
  process.exit(status ?? 1);
}

async function show(playback: Playback, timeUs: number): Promise<void> {
  while (playback.at(timeUs) === null) await sleep(0);
}

const file = new Uint8Array(readFileSync(values.open));
const bytesBefore = process.memoryUsage().heapUsed;
const openedMs = performance.now();
const { chunks, start, observations } = await openRecording(file);
const recording = createRecording({ start, before: chunks, chunkSize: Infinity });
for (const observation of observations) recording.append(observation);
const playback = recording.playback();
const fromUs = recording.firstUs();
const toUs = recording.view().timeUs;
await show(playback, toUs);
const openMs = performance.now() - openedMs;

const seekMs: number[] = [];
const cpu = process.cpuUsage();
for (let at = 0; at < SEEKS; at += 1) {
  // Never near the last one.
  const share = (at * 0.618_034) % 1;
  const sought = performance.now();
  await show(playback, fromUs + (toUs - fromUs) * share);
  seekMs.push(performance.now() - sought);
}
const { user, system } = process.cpuUsage(cpu);
globalThis.gc?.();
const rounded = (value: number): number => Math.round(value * 10) / 10;
const result = {
  observations: recording.view().version,
  fileMegabytes: rounded(file.length / 1e6),
  openMs: rounded(openMs),
  seekP50Ms: rounded(quantile(seekMs, 0.5)),
  seekP95Ms: rounded(quantile(seekMs, 0.95)),
  seekMaxMs: rounded(quantile(seekMs, 1)),
  /** On a busy machine, what counts. */
  seekCpuMs: rounded((user + system) / 1000 / SEEKS),
  heapMegabytes: rounded((process.memoryUsage().heapUsed - bytesBefore) / 1e6),
  processMegabytes: rounded(process.memoryUsage().rss / 1e6),
};
process.stdout.write(
  values.json
    ? `${JSON.stringify(result)}\n`
    : Object.entries(result)
        .map(([name, value]) => `${name.padEnd(18)} ${value}\n`)
        .join(""),
);
