/** Tests how a data directory gets and keeps its id. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Configuration } from "@raftarium/node";
import { expect, test } from "vitest";
import { identifyProcess } from "./process-identity.ts";

const EMPTY_STATE = {
  hardState: { term: 0, votedFor: null, commitIndex: 0 },
  snapshot: null,
  entries: [],
};

function dataDirectory(): string {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-identity-"));
  writeFileSync(join(dataDir, "incarnation"), "5\n");
  return dataDir;
}

function configOf(dataDir: string) {
  return { dataDir, id: 1, peers: [{ id: 1, address: "127.0.0.1:7101" }] };
}

/**
 * Returns the recovered state of a directory in which node 1 has voted, optionally with its
 * directory id in the log.
 */
function voted(directoryId?: number) {
  const members = { voters: [1], votersOutgoing: [], learners: [], addresses: {} };
  const identities = { clusterId: 7, directories: { 1: directoryId ?? 0 } };
  const configuration: Configuration =
    directoryId === undefined ? members : { ...members, identities };
  const snapshot = { index: 5, term: 2, configuration, configurationIndex: 1 };
  return { ...EMPTY_STATE, hardState: { term: 2, votedFor: 1, commitIndex: 5 }, snapshot };
}

test("a directory from an older version gets an id and keeps it across restarts", () => {
  const dataDir = dataDirectory();
  const first = identifyProcess(configOf(dataDir), voted());
  expect(first).toMatchObject({ isNew: false, incarnation: 6 });
  expect(first.directoryId).toBeGreaterThan(0);
  const second = identifyProcess(configOf(dataDir), voted());
  expect(second).toEqual({ ...first, incarnation: 7 });
});

test("a directory that lost its id file recovers the id from its log", () => {
  const dataDir = dataDirectory();
  expect(identifyProcess(configOf(dataDir), voted(4711)).directoryId).toBe(4711);
  expect(readFileSync(join(dataDir, "identity"), "utf8")).toBe("4711\n");
});

test("a directory that lost its log gets a new id even if the id file remains", () => {
  const dataDir = dataDirectory();
  writeFileSync(join(dataDir, "identity"), "4711\n");
  const { directoryId, isNew } = identifyProcess(configOf(dataDir), EMPTY_STATE);
  expect(isNew).toBe(true);
  expect(directoryId).not.toBe(4711);
});

test.each([
  ["47x1", undefined, "restore that file"],
  ["", 4711, "write 4711 into that file"],
  ["4710", 4711, "write 4711 into that file"],
])("an id file with %j fails the start if the logged id is %s", (text, logged, remedy) => {
  const dataDir = dataDirectory();
  writeFileSync(join(dataDir, "identity"), text);
  expect(() => identifyProcess(configOf(dataDir), voted(logged))).toThrow(
    new RegExp(`identity is damaged.*${remedy}`),
  );
  expect(readFileSync(join(dataDir, "identity"), "utf8")).toBe(text);
});
