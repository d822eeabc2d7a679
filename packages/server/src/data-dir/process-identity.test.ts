import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Configuration } from "@raftarium/node";
import { expect, test } from "vitest";
import { identifyProcess } from "./process-identity.ts";

const NOTHING = {
  hardState: { term: 0, votedFor: null, commitIndex: 0 },
  snapshot: null,
  entries: [],
};

function dataDirectory(): string {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-life-"));
  writeFileSync(join(dataDir, "incarnation"), "5\n");
  return dataDir;
}

function configOf(dataDir: string) {
  return { dataDir, id: 1, peers: [{ id: 1, address: "127.0.0.1:7101" }] };
}

/** What storage finds in a directory in which node 1 has voted, and maybe knows its own name. */
function voted(directoryId?: number) {
  const members = { voters: [1], votersOutgoing: [], learners: [], addresses: {} };
  const identities = { clusterId: 7, directories: { 1: directoryId ?? 0 } };
  const configuration: Configuration =
    directoryId === undefined ? members : { ...members, identities };
  const snapshot = { index: 5, term: 2, configuration, configurationIndex: 1 };
  return { ...NOTHING, hardState: { term: 2, votedFor: 1, commitIndex: 5 }, snapshot };
}

test("a data directory keeps its identity, also one of a version that gave it none", () => {
  const dataDir = dataDirectory();
  const first = identifyProcess(configOf(dataDir), voted());
  expect(first).toMatchObject({ isNew: false, incarnation: 6 });
  expect(first.directoryId).toBeGreaterThan(0);
  const second = identifyProcess(configOf(dataDir), voted());
  expect(second).toEqual({ ...first, incarnation: 7 });
});

test("one whose file was lost has it from its own log", () => {
  const dataDir = dataDirectory();
  expect(identifyProcess(configOf(dataDir), voted(4711)).directoryId).toBe(4711);
  expect(readFileSync(join(dataDir, "identity"), "utf8")).toBe("4711\n");
});

test("where the log is gone a file that stayed behind says nothing", () => {
  const dataDir = dataDirectory();
  writeFileSync(join(dataDir, "identity"), "4711\n");
  const { directoryId, isNew } = identifyProcess(configOf(dataDir), NOTHING);
  expect(isNew).toBe(true);
  expect(directoryId).not.toBe(4711);
});
