import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EMPTY_VIEW } from "@raftarium/observer";
import { beforeEach, describe, expect, test } from "vitest";
import { copyCluster, type CopyingOptions } from "./copying.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-copying-"));
});

/** One node that runs; each time it is asked it says the next of these, and the last for good. */
function options(memories: readonly string[], frozen = true): CopyingOptions {
  let asked = -1;
  const copy = () => {
    asked += 1;
    return Promise.resolve({ memory: memories[Math.min(asked, memories.length - 1)] });
  };
  const cluster = {
    frozen: () => frozen,
    processes: () => [{ nodeId: 1, incarnation: 2, health: "running" }],
    route: () => ({ nodeId: 1, control: { copy } }),
    links: () => [],
    timing: () => null,
  };
  return {
    cluster: cluster as unknown as CopyingOptions["cluster"],
    stream: { view: () => EMPTY_VIEW, caughtUp: () => Promise.resolve() },
    name: "demo",
    dataDirOf: () => directory,
  };
}

describe("a copy of the cluster", () => {
  test("is of one moment: nothing happened while it was made", async () => {
    writeFileSync(join(directory, "log-0000000001"), Buffer.from([1, 2, 0, 0]));
    writeFileSync(join(directory, "identity"), "77\n");
    const { nodes = [] } = await copyCluster(options(["a", "b", "c", "d"]));
    expect(nodes).toMatchObject([{ memory: "d", incarnation: 2n, directoryId: 77n }]);
    expect(nodes[0]?.files).toEqual([
      { path: "log-0000000001", size: 4n, data: new Uint8Array([1, 2]) },
    ]);
  });

  test("is refused while time runs", async () => {
    await expect(copyCluster(options(["a"], false))).rejects.toThrow(
      "cannot copy the cluster: expected time to stand still; freeze the cluster first",
    );
  });

  test("is refused if there is too much of it", async () => {
    writeFileSync(join(directory, "snapshot-0000000000000042"), Buffer.alloc(51_000_000, 1));
    await expect(copyCluster(options(["a"]))).rejects.toThrow(
      "expected at most 50 MB on the nodes' disks, found more",
    );
  });
});
