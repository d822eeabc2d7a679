/** Tests the checks that need optional events: applied commands and client histories. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { PrintedCluster } from "../testing/cluster.ts";

function findings({ runs: [run] }: PrintedCluster): readonly string[] {
  expect(run?.skipped).toEqual([]);
  return run?.findings.map(({ name, sentence }) => `${name}: ${spansToText(sentence)}`) ?? [];
}

test("applying different commands at one index, or one index twice, violates state-machine safety", () => {
  const cluster = new PrintedCluster();
  cluster.print("applied", 0, { index: 1, command: "x=1" });
  cluster.print("applied", 1, { index: 1, command: "x=1" });
  expect(findings(cluster)).toEqual([]);
  cluster.print("applied", 2, { index: 1, command: "x=2" });
  cluster.print("applied", 0, { index: 1, command: "x=1" });
  expect(findings(cluster)).toEqual([
    "state-machine safety: Node 2 applies x=2 at index 1, where node 0 has applied x=1.",
    "state-machine safety: Node 0 applies index 1 after index 1.",
  ]);
});

test("a stale read violates linearizability", () => {
  const cluster = new PrintedCluster();
  const call = (client: string, more: object, response: object): void => {
    cluster.print("call", 0, { client, ...more });
    cluster.print("return", 0, { client, ...response });
  };
  call("a", { op: "put", key: "x", value: 1 }, {});
  call("a", { op: "put", key: "x", value: 2 }, {});
  call("b", { op: "get", key: "x" }, { value: 2 });
  expect(findings(cluster)).toEqual([]);
  call("b", { op: "get", key: "x" }, { value: 1 });
  expect(findings(cluster)).toEqual([
    'linearizability: x = "1" was read after it had been overwritten.',
  ]);
});
