/** Tests which configured addresses a node remembers as unconfirmed across restarts. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createOverrideTracker, loadAddressOverrides } from "./addresses.ts";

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
function listing(address: string) {
  const configuration = {
    voters: [1],
    votersOutgoing: [],
    learners: [],
    addresses: { 1: address },
  };
  return { ...EMPTY, snapshot: { index: 5, term: 1, configuration, configurationIndex: 1 } };
}

test("a joining node keeps an address as a hint across restarts while its log has an older one", () => {
  const config = createConfig();
  const overrides = loadAddressOverrides(config, EMPTY);
  createOverrideTracker(config)(overrides);
  expect(loadAddressOverrides(config, listing("old:1"))).toEqual({
    namedAddresses: {},
    addressHints: { 1: "new:1" },
  });
});

test("an address that the log has confirmed is no hint after the member has moved again", () => {
  const config = createConfig();
  loadAddressOverrides(config, EMPTY);
  createOverrideTracker(config)({});
  expect(loadAddressOverrides(config, listing("newer:1"))).toEqual({
    namedAddresses: {},
    addressHints: {},
  });
});

test("the record of an older version, which has no hints, stays valid", () => {
  const config = createConfig();
  writeFileSync(join(config.dataDir, "addresses"), '{"file":{"1":"new:1"},"settled":[1]}\n');
  expect(loadAddressOverrides(config, listing("newer:1"))).toEqual({
    namedAddresses: {},
    addressHints: {},
  });
});
