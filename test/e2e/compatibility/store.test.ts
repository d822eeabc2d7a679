/** Tests today's key-value store with the data and the client libraries of earlier releases. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { startNode } from "../../../apps/raftarium/libraries/server.ts";
import { unpackFolder } from "../../../tools/release/archive.ts";
import { WORKING_TREE } from "../../../tools/release/checkout.ts";
import { argumentsOfScript } from "../../../tools/release/outputs.ts";
import { firstAndLatestRecords, releaseRecords } from "../../../tools/release/records.ts";
import { onlyNodeOptions, readStore } from "../../../tools/release/store-data.ts";
import { testReleasedClient } from "./released-clients.ts";

describe.each(releaseRecords())("release $version", (record) => {
  test.each(["data", "restored backup"])(
    "its %s has the keys, history, leases and users that the release had",
    async (name) => {
      const folder = unpackFolder(record.path("store.archive.gz"));
      const options = onlyNodeOptions(join(folder, name));
      if (name !== "data") {
        const config = join(folder, "node.json");
        writeFileSync(config, JSON.stringify({ cluster: "default", ...options }));
        WORKING_TREE.run(
          process.execPath,
          ...argumentsOfScript(WORKING_TREE, "raftarium"),
          "restore",
          join(folder, "backup.db"),
          "--config",
          config,
        );
      }
      await using node = await startNode(options);
      await node.waitForLeader();
      expect(await readStore(node.address)).toMatchObject(record.json("store.json") as object[]);
      expect(node.status().appliedIndex > 1e9).toBe(name === "restored backup");
    },
  );
});

describe.each(firstAndLatestRecords())("release $version", testReleasedClient);
