/** Tests how the configuration becomes a node's options. */
import { expect, test } from "vitest";
import { parseConfig } from "../config/load.ts";
import { nodeOptions, type NodeStart } from "./node-options.ts";

test.each([
  [{}, 16 * 2 ** 20],
  [{ trailingEntries: 5000 }, undefined],
])(
  "with the limits %j, a small state's 5,000 trailing entries may take %s bytes",
  (limits, bytes) => {
    const listen = "127.0.0.1:7101";
    const file = {
      id: 1,
      cluster: "demo",
      listen,
      dataDir: "data",
      peers: [{ id: 1, address: listen }],
      limits,
    };
    const { config } = parseConfig(JSON.stringify(file), "node1.json");
    const start = { config, identity: {}, founding: { founders: [] } } as unknown as NodeStart;
    const { raft, smallStateTrailingBytes } = nodeOptions(start, () => {});
    expect([raft.trailingEntries, smallStateTrailingBytes]).toEqual([5000, bytes]);
  },
);
