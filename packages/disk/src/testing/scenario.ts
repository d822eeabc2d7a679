/** Runs an operation on real files under power losses, kills, short transfers and I/O errors. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";

import { withoutInterception } from "./intercept.ts";
import { RecordedDirectory, type FileCall } from "./recorded-directory.ts";
import { writeImage, type Image } from "./synced-tree.ts";

export interface DiskScenario<Ack = true> {
  /** Creates the files that are durable before the operation begins. */
  prepare?(root: string): void | Promise<void>;
  /** Performs the operation, and rejects if it fails. Each acknowledgment promises durability. */
  run(root: string, acknowledge: (ack: Ack) => void): void | Promise<void>;
  /** Throws unless the directory is usable and has everything that was acknowledged. */
  verify(root: string, acknowledged: readonly Ack[]): void | Promise<void>;
  /** Returns true for a call whose `EIO` need not fail the operation. It is never asked about a sync. */
  tolerates?(call: FileCall): boolean;
  /** False if `run` cannot follow a failed run in the same process. */
  readonly isRepeatable?: boolean;
}

interface CrashPoint<Ack> {
  readonly label: string;
  readonly image: Image;
  readonly acknowledged: readonly Ack[];
}

/**
 * Verifies the files that a power loss would leave at each acknowledgment, and before each call to the file
 * system. Returns the number of different states.
 */
export async function checkPowerLosses<Ack>(scenario: DiskScenario<Ack>): Promise<number> {
  // The map keeps the last crash point with the same files, which has the most acknowledgments.
  const points = new Map<string, CrashPoint<Ack>>();
  await inDirectory(await prepare(scenario), async (root) => {
    using directory = new RecordedDirectory(root);
    let acknowledged: readonly Ack[] = [];
    const crash = (moment: string): undefined => {
      for (const metadata of ["lost", "kept"] as const) {
        const image = directory.afterPowerLoss(metadata);
        const label = `a power loss ${moment}, with unsynced metadata ${metadata}`;
        points.set(fingerprint(image), { label, image, acknowledged });
      }
    };
    directory.faults = {
      syncDelayMs: 2,
      onCall: (call) => crash(`before ${call.name} of ${call.path}`),
    };
    await scenario.run(root, (ack) => {
      acknowledged = [...acknowledged, ack];
      crash(`at acknowledgment ${acknowledged.length}`);
    });
    assert(acknowledged.length > 0, "the scenario acknowledged nothing");
    crash("at the end");
  });
  for (const point of points.values()) await verify(scenario, point);
  return points.size;
}

/**
 * Verifies the files that a killed process would leave before each chosen call to the file system,
 * which include its unsynced changes. Returns the number of different states.
 */
export async function checkKills(
  scenario: DiskScenario<never>,
  isChosen: (call: FileCall) => boolean,
): Promise<number> {
  const points = new Map<string, CrashPoint<never>>();
  await inDirectory(await prepare(scenario), async (root) => {
    using directory = new RecordedDirectory(root);
    const kill = (label: string): undefined => {
      const image = withoutInterception(() => readImage(root));
      points.set(fingerprint(image), { label, image, acknowledged: [] });
    };
    directory.faults = {
      onCall: (call) =>
        isChosen(call) ? kill(`a kill before ${call.name} of ${call.path}`) : undefined,
    };
    await scenario.run(root, () => {});
    kill("a kill at the end");
  });
  for (const point of points.values()) await verify(scenario, point);
  return points.size;
}

function readImage(root: string): Image {
  const paths = readdirSync(root, { recursive: true, encoding: "utf8" });
  return new Map(paths.map((path) => [path, readContent(join(root, path))]));
}

const readContent = (file: string): Buffer | null =>
  statSync(file).isDirectory() ? null : readFileSync(file);

/** Checks that the operation succeeds although each read and write transfers only a part. */
export async function checkShortTransfers<Ack>(scenario: DiskScenario<Ack>): Promise<void> {
  const acknowledged: Ack[] = [];
  const image = await inDirectory(await prepare(scenario), async (root) => {
    using directory = new RecordedDirectory(root);
    directory.faults = { transferredBytes: (requested) => Math.ceil(requested * 0.6) };
    await scenario.run(root, (ack) => acknowledged.push(ack));
    return directory.afterPowerLoss();
  });
  await verify(scenario, { label: "short reads and writes", image, acknowledged });
}

/**
 * Fails one call with `EIO` in each run, until each kind of call has failed. The operation must
 * fail too, and succeed when it is repeated. A power loss follows. Returns the failed calls.
 */
export async function checkIoErrors<Ack>(scenario: DiskScenario<Ack>): Promise<FileCall[]> {
  const prepared = await prepare(scenario);
  const failedCalls = new Map<string, FileCall>();
  for (let count = 0; count === failedCalls.size; count += 1) {
    const acknowledged: Ack[] = [];
    let failedCall: FileCall | undefined;
    let label = "a run without errors";
    const onCall = (call: FileCall): string | undefined => {
      if (failedCall !== undefined) return undefined;
      const kind = describeKind(call, acknowledged.length > 0);
      if (failedCalls.has(kind)) return undefined;
      failedCall = call;
      failedCalls.set(kind, failedCall);
      label = `EIO in ${kind}`;
      return "EIO";
    };
    const image = await inDirectory(prepared, async (root) => {
      using directory = new RecordedDirectory(root);
      const run = async (): Promise<void> => scenario.run(root, (ack) => acknowledged.push(ack));
      directory.faults = { onCall };
      const [result] = await Promise.allSettled([run()]);
      directory.faults = {};
      if (result.status === "fulfilled") {
        assert(failedCall === undefined || isTolerated(scenario, failedCall), `ignored ${label}`);
      } else {
        if (failedCall === undefined) throw result.reason;
        assert.match(
          String(result.reason),
          /EIO/,
          `${String(result.reason)} does not name ${label}`,
        );
        if (scenario.isRepeatable !== false) await withLabel(`the run after ${label}`, run);
      }
      return directory.afterPowerLoss();
    });
    await verify(scenario, { label, image, acknowledged });
  }
  return [...failedCalls.values()];
}

function isTolerated<Ack>(scenario: DiskScenario<Ack>, call: FileCall): boolean {
  return !call.name.endsWith("sync") && scenario.tolerates?.(call) === true;
}

/** Calls are of one kind if they have the same function, callers and file, apart from its number. */
function describeKind({ name, path }: FileCall, isAfterAcknowledgment: boolean): string {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 24;
  const frames = new Error().stack!.split("\n");
  Error.stackTraceLimit = stackTraceLimit;
  const callers = frames
    .filter((frame) => /\/src\//.test(frame) && !/\/testing\/|\.test\.ts/.test(frame))
    .map((frame) => /[\w-]+\.ts:\d+/.exec(frame)?.[0]);
  const file = path.replaceAll(/\d{3,}|[\da-f]{8}(?=\.part)/g, "N");
  const phase = isAfterAcknowledgment ? "after" : "before";
  return `${name} of ${file} at [${callers.slice(0, 3).join()}], ${phase} the first acknowledgment`;
}

function prepare<Ack>(scenario: DiskScenario<Ack>): Promise<Image> {
  return inDirectory(new Map(), async (root) => {
    await scenario.prepare?.(root);
    using directory = new RecordedDirectory(root);
    return directory.afterPowerLoss();
  });
}

function verify<Ack>(scenario: DiskScenario<Ack>, point: CrashPoint<Ack>): Promise<void> {
  return inDirectory(point.image, async (root) => {
    // The recording spares the real fsyncs.
    using _ = new RecordedDirectory(root);
    await withLabel(point.label, async () => scenario.verify(root, point.acknowledged));
  });
}

async function withLabel(label: string, task: () => Promise<void>): Promise<void> {
  try {
    await task();
  } catch (cause) {
    throw new Error(`${label}: ${String(cause)}`, { cause });
  }
}

/** Runs `task` in a temporary directory that has the files of an image. */
async function inDirectory<T>(image: Image, task: (root: string) => Promise<T>): Promise<T> {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "raftarium-recorded-")));
  try {
    writeImage(image, root);
    return await task(root);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

const checksums = new WeakMap<Buffer, number>();

function describeContent(content: Buffer): string {
  if (!checksums.has(content)) checksums.set(content, crc32(content));
  return `${content.length} ${checksums.get(content)}`;
}

function fingerprint(image: Image): string {
  return JSON.stringify([...image].map(([path, bytes]) => [path, bytes && describeContent(bytes)]));
}
