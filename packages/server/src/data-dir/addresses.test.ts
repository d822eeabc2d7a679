/** Tests which entries of `peers` are treated as address changes, across restarts. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createMoveTracker, loadDeclaredMoves } from "./addresses.ts";

const EMPTY = {
  hardState: { term: 0, votedFor: null, commitIndex: 0 },
  snapshot: null,
  entries: [],
};

function createConfig() {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-addresses-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  return { dataDir, peers: [{ id: 1, address: "new:1" }] };
}

/** Returns a recovered state whose committed configuration lists node 1 at `address`. */
function listing(address: string, configurationIndex = 1) {
  const configuration = {
    voters: [1],
    votersOutgoing: [],
    learners: [],
    addresses: { 1: address },
  };
  return { ...EMPTY, snapshot: { index: 5, term: 1, configuration, configurationIndex } };
}

const MOVE = { 1: { from: "old:1", to: "new:1" } };

test("a `peers` entry that is unchanged since the first start is not treated as an address change", () => {
  const config = createConfig();
  expect(loadDeclaredMoves(config, EMPTY, true)).toEqual({});
  const peers = [...config.peers, { id: 2, address: "added:1" }];
  expect(loadDeclaredMoves({ ...config, peers }, listing("old:1"), false)[1]).toBeUndefined();
});

test("a changed `peers` entry counts as an address change across restarts, until the node reports that the move has ended", () => {
  const config = createConfig();
  loadDeclaredMoves({ ...config, peers: [{ id: 1, address: "old:1" }] }, EMPTY, true);
  expect(loadDeclaredMoves(config, listing("old:1"), false)).toEqual(MOVE);
  createMoveTracker(config)({ namedAddresses: { 1: "new:1" } });
  expect(loadDeclaredMoves(config, listing("old:1"), false)).toEqual(MOVE);
  createMoveTracker(config)({});
  expect(loadDeclaredMoves(config, listing("old:1"), false)).toEqual({});
});

test("an entry declares a move even if a snapshot has copied it into the initial configuration", () => {
  const moves = loadDeclaredMoves(createConfig(), listing("new:1", 0), false);
  expect(moves).toEqual({ 1: { from: "", to: "new:1" } });
  expect(loadDeclaredMoves(createConfig(), listing("new:1"), false)).toEqual({});
});

test.each([
  ["a settled entry of version 0.2.0", '{"file":{"1":"new:1"},"settled":[1]}', {}],
  ["a hint of version 0.2.0", '{"file":{"1":"new:1"},"settled":[],"hinted":[1]}', {}],
  ["an override of version 0.2.0", '{"file":{"1":"new:1"},"settled":[],"hinted":[]}', MOVE],
  ["nothing readable", '{"file":', MOVE],
])("the moves that follow from an `addresses` file with %s", (_, text, moves) => {
  const config = createConfig();
  writeFileSync(join(config.dataDir, "addresses"), text);
  expect(loadDeclaredMoves(config, listing("old:1"), false)).toEqual(moves);
});
