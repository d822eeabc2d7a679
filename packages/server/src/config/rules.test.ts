/** Tests the detection of a configuration file that was copied without changing its id. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { nextIncarnation } from "../base/incarnation.ts";
import { parseConfig, rejectCopiedFile, type LoadedConfig } from "./load.ts";

function loadAtThirdAddress(keys: object): LoadedConfig {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-rules-"));
  const peers = [1, 2, 3].map((id) => ({ id, address: `host-${id}:7101` }));
  const file = { cluster: "test", listen: "host-3:7101", insecure: true, dataDir, peers, ...keys };
  return parseConfig(JSON.stringify(file), "node.yaml");
}

test("a node that listens at another peer's address is rejected, or warned if it has data", () => {
  const { config, warnings } = loadAtThirdAddress({ id: 2 });
  expect(() => rejectCopiedFile("node.yaml", config)).toThrow("id: expected 3");
  nextIncarnation(config.dataDir, true, 0);
  expect(() => rejectCopiedFile("node.yaml", config)).not.toThrow();
  expect(warnings).toEqual([expect.stringContaining("if you copied this file")]);
});

test("a joining node may listen at the address of the member that it replaces", () => {
  expect(loadAtThirdAddress({ id: 4, join: true }).warnings).toEqual([]);
});

test("a joining node may list itself under another name than the member that it replaces", () => {
  const peers = [
    { id: 1, address: "host-1:7101" },
    { id: 3, address: "host-3:7101" },
    { id: 4, address: "alias-of-host-3:7101" },
  ];
  const { config, warnings } = loadAtThirdAddress({ id: 4, join: true, peers });
  expect(() => rejectCopiedFile("node.yaml", config)).not.toThrow();
  expect(warnings).toEqual([]);
});
