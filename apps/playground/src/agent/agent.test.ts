/** Tests the lines that `raftarium agent` prints about its nodes. */
import { expect, test } from "vitest";
import { formatHealth } from "./agent.ts";

const crashed = { nodeId: 1, address: "", pid: 0, incarnation: 1, health: "crashed" } as const;

test("the agent prints the last log line of a node that failed, but not of one that was killed", () => {
  expect(formatHealth({ ...crashed, cause: "exit 1", lastWords: "the disk failed" })).toBe(
    "node 1: crashed, exit 1, the disk failed",
  );
  expect(formatHealth({ ...crashed, cause: "SIGKILL", lastWords: "became leader" })).toBe(
    "node 1: crashed, SIGKILL",
  );
});
