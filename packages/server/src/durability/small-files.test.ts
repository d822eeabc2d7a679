/** Tests the small files of a data directory, and backup files, under power losses and I/O errors. */
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import {
  RecordedDirectory,
  checkIoErrors,
  checkPowerLosses,
  checkShortTransfers,
  type DiskScenario,
} from "@raftarium/disk/testing";
import { describe, expect, test } from "vitest";
import { readNumberFile } from "../base/durable-file.ts";
import { hasStartedBefore, nextIncarnation } from "../base/incarnation.ts";
import { protectStoredState } from "../commands/replaced-state.ts";
import { backupOf, openBackup, saveBackup } from "../data-dir/backup-file.ts";
import { divergenceRecordIn, keepBackup } from "../data-dir/divergence-files.ts";
import { hasFounders, readFounders, writeFounders } from "../data-dir/founders.ts";
import { recordRestore } from "../data-dir/restore-record.ts";
import { recordVersionSwitch, writeMachineRecord } from "../data-dir/state-machine-record.ts";
import { readPodMembership, writePodMembership } from "../kubernetes/pod.ts";
import { singleNodeOptions } from "../testing/embedded.ts";

interface NumberFile {
  write(dataDir: string, value: number): unknown;
  read(dataDir: string): unknown;
}

const readMachineRecord = (dataDir: string) =>
  Number(/^custom:(\d+)/.exec(readFileSync(join(dataDir, "state-machine"), "utf8"))?.[1]);

const FILES: Record<string, NumberFile> = {
  incarnation: {
    write: (dataDir, value) => nextIncarnation(dataDir, true, value - 1),
    read: (dataDir) =>
      hasStartedBefore(dataDir) && readNumberFile(join(dataDir, "incarnation"), ""),
  },
  founders: {
    write: (dataDir, value) =>
      writeFounders(dataDir, {
        founders: { 1: `${value}` },
        predatesIds: false,
        isProvisional: false,
      }),
    read: (dataDir) => hasFounders(dataDir) && Number(readFounders(dataDir)[1]),
  },
  "state-machine": {
    write: (dataDir, value) => writeMachineRecord(dataDir, `custom:${value}`),
    read: readMachineRecord,
  },
  "state-machine with a version switch": {
    write: (dataDir, value) => recordVersionSwitch(dataDir, `custom:${value}`),
    read: readMachineRecord,
  },
  diverged: {
    write: (dataDir, value) => divergenceRecordIn(dataDir).write(value),
    read: (dataDir) => divergenceRecordIn(dataDir).read(),
  },
  restored: {
    write: recordRestore,
    read: (dataDir) => readNumberFile(join(dataDir, "restored"), ""),
  },
  "member.json": {
    write: (dataDir, id) => writePodMembership(dataDir, { id, peers: [] }),
    read: (dataDir) => readPodMembership(dataDir)?.id,
  },
};

const [OLD, NEW] = [9, 100];

/** Reads the file and replaces it. A failed increment of the incarnation may skip a number. */
function createReplacement(file: NumberFile): DiskScenario {
  return {
    prepare: (root) => void file.write(root, OLD),
    run(root, acknowledge) {
      const found = file.read(root);
      if (found !== OLD && found !== NEW) throw new Error(`read ${String(found)}`);
      file.write(root, NEW);
      acknowledge(true);
    },
    verify(root, acknowledged) {
      expect(file.read(root)).toBeOneOf(acknowledged.length > 0 ? [NEW, NEW + 1] : [OLD, NEW]);
    },
  };
}

const STATE = Buffer.alloc(300_000, "state of the machine");
// The name has more bytes than characters.
const METADATA = { cluster: "münchen-東京", stateMachine: "custom", takenAt: "today" } as const;
const createChunks = () => [...backupOf(METADATA, [STATE].values())].map(({ bytes }) => bytes);

async function readState(file: string) {
  const backup = await openBackup(file);
  try {
    return await buffer(backup.chunks);
  } finally {
    await backup.close();
  }
}

/** `save` returns the path of a backup that it has written beside an earlier one. */
function createBackup(stem: string, save: (root: string) => Promise<string>): DiskScenario<string> {
  const earlier = `${stem}.backup`;
  return {
    prepare(root) {
      mkdirSync(join(root, "data"));
      writeFileSync(join(root, earlier), "an earlier backup");
    },
    run: async (root, acknowledge) => acknowledge((await save(root)).slice(root.length + 1)),
    async verify(root, acknowledged) {
      expect(readFileSync(join(root, earlier), "utf8")).toBe("an earlier backup");
      const names = readdirSync(root, { recursive: true, encoding: "utf8" });
      const saved = names.filter((name) => name.endsWith(".backup") && name !== earlier);
      expect(saved).toEqual(expect.arrayContaining([...acknowledged]));
      for (const name of saved) expect(STATE.equals(await readState(join(root, name)))).toBe(true);
    },
  };
}

const HOSTED = {
  machine: { snapshot: () => [STATE].values() },
  replica: { isOnDisk: true, startIndex: 7 },
};

const SCENARIOS: [string, DiskScenario<never>][] = [
  ...Object.entries(FILES).map(([name, file]) => [`the file ${name}`, createReplacement(file)]),
  ["saveBackup", createBackup("copy", (root) => saveBackup(join(root, "copy"), createChunks()))],
  [
    "the backup of a diverged state",
    createBackup("diverged-7", async (root) => {
      let warning = "";
      const log = { warn: (_: object, text: string) => (warning = text), error() {} };
      const error = await keepBackup(root, 7, createChunks(), log as never);
      if (error !== null) throw error;
      return /in (.+\.backup)/.exec(warning)![1]!;
    }),
  ],
  [
    "the backup of a state that a restore replaces",
    createBackup("data.replaced-7", async (root) => {
      let warning = "";
      const operator = {
        confirm: () => Promise.resolve(true),
        warn: (text: string) => (warning = text),
      };
      const config = { cluster: "demo", dataDir: join(root, "data") };
      const start = { index: 1, term: 1, timeMs: 0 };
      await protectStoredState([config as never], HOSTED as never, start, operator);
      return /its copy: (.+)/.exec(warning)![1]!;
    }),
  ],
] as never;

describe.each(SCENARIOS)("%s", (_, scenario) => {
  test("a power loss leaves the earlier state or the new one, and the new one after the call", async () => {
    expect(await checkPowerLosses(scenario)).toBeGreaterThan(2);
  });

  test("an EIO in any call fails the operation, and loses nothing", async () => {
    expect(await checkIoErrors(scenario)).toContainEqual({ name: "fsync", path: "." });
  });

  test("short reads and writes lose nothing", async () => {
    await expect(checkShortTransfers(scenario)).resolves.toBeUndefined();
  });
});

test("a backup is read completely although each read is short", async () => {
  const { dataDir } = singleNodeOptions();
  const file = await saveBackup(join(dataDir, "copy"), createChunks());
  using directory = new RecordedDirectory(dataDir);
  directory.faults = { transferredBytes: (requested) => Math.ceil(requested / 2) };
  expect(STATE.equals(await readState(file))).toBe(true);
});

test("an incarnation that is raised in place on a full disk is durable", () => {
  const { dataDir } = singleNodeOptions();
  nextIncarnation(dataDir, true, 98);
  using directory = new RecordedDirectory(dataDir);
  directory.faults = {
    onCall: ({ name, path }) => (name === "write" && path.endsWith(".new") ? "ENOSPC" : undefined),
  };
  expect(nextIncarnation(dataDir, false)).toBe(100);
  const files = [...directory.afterPowerLoss()].map(([name, content]) => [name, String(content)]);
  expect(Object.fromEntries(files)).toEqual({ incarnation: "100\n", "incarnation.copy": "100\n" });
});

test.each(["EUCLEAN", "ESTALE"])("%s is not taken for a missing file", (code) => {
  const { dataDir } = singleNodeOptions();
  using directory = new RecordedDirectory(dataDir);
  directory.faults = { onCall: () => code };
  expect(() => hasStartedBefore(dataDir)).toThrow(code);
});

test("on a full disk, a file may be rewritten only with its present content", () => {
  const { dataDir } = singleNodeOptions();
  recordRestore(dataDir, 5);
  using directory = new RecordedDirectory(dataDir);
  directory.faults = { onCall: ({ name }) => (name === "write" ? "ENOSPC" : undefined) };
  recordRestore(dataDir, 5);
  expect(() => recordRestore(dataDir, 6)).toThrow("ENOSPC");
  expect(existsSync(join(dataDir, "restored.new"))).toBe(false);
});
