/** Tests copying a frozen cluster. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { create } from "@bufbuild/protobuf";
import { EMPTY_VIEW } from "@raftarium/observer";
import { copiedClusterFrom } from "@raftarium/protocol/cluster-copy";
import { CopyClusterResponseSchema } from "@raftarium/protocol/playground";
import { beforeEach, describe, expect, test } from "vitest";
import { copyCluster, type ClusterCopyOptions } from "./copy.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-copying-"));
});

/**
 * Returns options for one running node that yields the given state dumps in order and then repeats
 * the last.
 */
function options(dumps: readonly string[], frozen = true): ClusterCopyOptions {
  let callIndex = -1;
  const copy = () => {
    callIndex += 1;
    return Promise.resolve({ memory: dumps[Math.min(callIndex, dumps.length - 1)] });
  };
  const cluster = {
    frozen: () => frozen,
    processes: () => [{ nodeId: 1, incarnation: 2, health: "running" }],
    route: () => ({ nodeId: 1, control: { copy } }),
    links: () => [],
    timing: () => null,
  };
  return {
    cluster: cluster as unknown as ClusterCopyOptions["cluster"],
    stream: { view: () => EMPTY_VIEW, caughtUp: () => Promise.resolve() },
    name: "demo",
    dataDirOf: () => directory,
  };
}

describe("copyCluster", () => {
  test("a cluster copy is retried until the state is the same before and after reading the disks", async () => {
    writeFileSync(join(directory, "log-0000000001"), Buffer.from([1, 2, 0, 0]));
    writeFileSync(join(directory, "identity"), "77\n");
    const { nodes = [] } = await copyCluster(options(["a", "b", "c", "d"]));
    expect(nodes).toMatchObject([{ memory: "d", incarnation: 2n, directoryId: 77n }]);
    expect(nodes[0]?.files).toEqual([
      { path: "log-0000000001", size: 4n, data: new Uint8Array([1, 2]) },
    ]);
  });

  test("a cluster copy has the delay per hop, the load and the steady writes", async () => {
    const load = { requestsPerSecond: 10, answeredPerSecond: 0, failedPerSecond: 0, latencyMs: 0 };
    const view = { ...EMPTY_VIEW, extraDelayMs: 20, load, hasSteadyWrites: true } as const;
    const given = options([""]);
    const wire = await copyCluster({ ...given, stream: { ...given.stream, view: () => view } });
    expect(copiedClusterFrom(create(CopyClusterResponseSchema, wire))).toMatchObject({
      extraDelayMs: 20,
      requestsPerSecond: 10,
      hasSteadyWrites: true,
    });
  });

  test("a cluster copy is rejected unless the cluster is frozen", async () => {
    await expect(copyCluster(options(["a"], false))).rejects.toThrow(
      "cannot copy the cluster: expected it to be frozen; freeze the cluster first",
    );
  });

  test("a cluster copy is rejected if the disks hold more than 50 MB", async () => {
    writeFileSync(join(directory, "snapshot-0000000000000042"), Buffer.alloc(51_000_000, 1));
    await expect(copyCluster(options(["a"]))).rejects.toThrow(
      "expected at most 50 MB on the nodes' disks, found more",
    );
  });
});
