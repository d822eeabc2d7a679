/** Tests which founders a node starts with, as its configuration file and its directory change. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { foundingConfiguration } from "@raftarium/node";
import { encodeConfiguration } from "@raftarium/node/testing";
import { expect, test } from "vitest";
import { loadFounders, NotFoundedError, writeFounders } from "./founders.ts";

const PEERS = [1, 2, 3].map((id) => ({ id, address: `host${id}:1` }));
const ALONE = { peers: PEERS.slice(0, 1) };

function createDirectory() {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-founders-"));
  const load = (term: number, edits = {}) =>
    loadFounders(
      { dataDir, peers: PEERS, join: false, bootstrap: true, ...edits },
      { hardState: { term, votedFor: null, commitIndex: 0 }, snapshot: null, entries: [] },
    );
  const votersAt = (term: number, edits = {}) => Object.keys(load(term, edits).founders).join();
  return { dataDir, load, votersAt };
}

test("a file can be corrected before the node's first term, and no edit changes the voters afterward", () => {
  const { votersAt } = createDirectory();
  expect([votersAt(0, ALONE), votersAt(0)]).toEqual(["1", "1,2,3"]);
  expect([votersAt(1, ALONE), votersAt(1, { join: true })]).toEqual(["1,2,3", "1,2,3"]);
});

test("with bootstrap: false, only a bootstrapped or joining directory starts", () => {
  const { dataDir, load, votersAt } = createDirectory();
  expect(() => votersAt(0, { bootstrap: false })).toThrow(NotFoundedError);
  // An earlier start with bootstrap: true is no bootstrap.
  votersAt(0);
  expect(() => votersAt(0, { bootstrap: false })).toThrow(NotFoundedError);
  writeFounders(dataDir, { ...load(0), isProvisional: false });
  expect(votersAt(0, { ...ALONE, bootstrap: false })).toBe("1,2,3");
  expect(createDirectory().votersAt(0, { join: true, bootstrap: false })).toBe("");
});

test("a bootstrapped directory keeps its founders if the file has bootstrap: true", () => {
  const { dataDir, load, votersAt } = createDirectory();
  writeFounders(dataDir, { ...load(0), isProvisional: false });
  expect([votersAt(0, ALONE), votersAt(0, { join: true })]).toEqual(["1,2,3", "1,2,3"]);
});

test("a directory of version 0.3.0 keeps the peers of its last start", () => {
  const { dataDir, load, votersAt } = createDirectory();
  writeFileSync(join(dataDir, "identity"), "7\n");
  writeFileSync(join(dataDir, "addresses"), '{"file":{"1":"a:1","2":"b:1"},"settled":[1,2]}');
  expect(votersAt(1, { join: true })).toBe("");
  expect(load(1, ALONE)).toEqual({
    founders: { 1: "a:1", 2: "b:1" },
    predatesIds: false,
    isProvisional: false,
  });
});

test("a partial list of peers from version 0.3.0 does not shrink the voters", () => {
  const { dataDir, votersAt } = createDirectory();
  writeFileSync(join(dataDir, "addresses"), '{"file":{"1":"host1:1"}}');
  expect(votersAt(1)).toBe("1,2,3");
});

test("an uncommitted configuration from version 0.3.0 does not let a partial file shrink the founders", () => {
  const { dataDir } = createDirectory();
  const file = { 1: "host1:1", 2: "host2:1" };
  writeFileSync(join(dataDir, "addresses"), JSON.stringify({ file }));
  const data = encodeConfiguration(foundingConfiguration(file));
  const { founders } = loadFounders(
    { dataDir, ...ALONE, join: false, bootstrap: true },
    {
      hardState: { term: 1, votedFor: 1, commitIndex: 0 },
      snapshot: null,
      entries: [{ kind: "configuration", index: 1, term: 1, data }],
    },
  );
  expect(founders).toEqual(file);
});

test("a directory remembers that it comes from a version without directory ids", () => {
  const { dataDir, load } = createDirectory();
  load(1);
  writeFileSync(join(dataDir, "identity"), "7\n");
  expect(load(1).predatesIds).toBe(true);
});

test("the record's format and checksum are stable", () => {
  const { dataDir, votersAt } = createDirectory();
  const text =
    '{"founders":{"7":"a:1"},"predatesIds":true,"isProvisional":false,"checksum":1573110823}';
  writeFileSync(join(dataDir, "founders"), text);
  expect(votersAt(1)).toBe("7");
});

test("a changed digit in the record fails the start", () => {
  const { dataDir, load } = createDirectory();
  load(0);
  const file = join(dataDir, "founders");
  writeFileSync(file, readFileSync(file, "utf8").replace('"3":', '"2":'));
  expect(() => load(1)).toThrow(`${file} is damaged`);
});
