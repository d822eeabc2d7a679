/**
 * Tests that the linearizability check of the end-to-end tests detects violations and classifies
 * errors correctly.
 */
import { mkdtemp, readFile, readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseHistory, type Operation } from "@raftarium/linearizability";
import { beforeEach, expect, test } from "vitest";
import { expectLinearizable } from "./linearizability.ts";
import { RpcError } from "./playground.ts";

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "raftarium-history-"));
});

const write: Operation = {
  client: 1,
  action: { kind: "put", key: "x", value: "new" },
  call: 10,
  return: 20,
  outcome: "ok",
};
const staleRead: Operation = {
  client: 2,
  action: { kind: "get", key: "x", value: null },
  call: 30,
  return: 40,
  outcome: "ok",
};
const faults = [{ label: "node 2 paused", from: 5, to: 25 }];

test("expectLinearizable rejects a stale read and writes the history and its visualization to files", async () => {
  const check = expectLinearizable({
    name: "stale",
    operations: [staleRead, write],
    faults,
    directory,
  });
  await expect(check).rejects.toThrow(/illegal[^]+check-history .*history-stale\.jsonl/);
  const { history } = parseHistory(await readFile(join(directory, "history-stale.jsonl"), "utf8"));
  expect(history).toEqual([write, staleRead]);
  const html = await readFile(join(directory, "history-stale.html"), "utf8");
  expect(html).toContain("Not linearizable");
  expect(html).toContain("node 2 paused");
});

test("expectLinearizable accepts a write of unknown outcome that was not applied, and writes no files", async () => {
  const operations: Operation[] = [{ ...write, outcome: "unknown" }, staleRead];
  await expectLinearizable({ name: "unknown", operations, faults, directory });
  expect(await readdir(directory)).toEqual([]);
});

test.each([
  ["unavailable", "failed", "fail"],
  ["unavailable", "unknown", "unknown"],
  ["unavailable", null, "unknown"],
  ["deadline_exceeded", null, "unknown"],
  ["failed_precondition", "unknown", "unknown"],
  ["failed_precondition", null, "fail"],
  ["invalid_argument", null, "fail"],
])(
  "an error with code %s and outcome header %s is recorded as %s",
  (code, outcomeHeader, outcome) => {
    expect(new RpcError("KV/Put", code, "no", outcomeHeader).outcome).toBe(outcome);
  },
);
