/** Tests the invariants on snapshot metadata. */
import { createInvariantChecker } from "@raftarium/checker";
import type { Configuration, SnapshotMetadata } from "@raftarium/raft";
import { expect, test } from "vitest";
import { ConfigurationChain } from "./configuration-chain.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import { createSnapshotInvariants } from "./snapshot-invariants.ts";

const three: Configuration = { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} };
const four: Configuration = { ...three, learners: [4], addresses: { 4: "node-4" } };
const empty: Configuration = { ...three, voters: [] };

/**
 * Checks a snapshot against a log with indexes 1 to 4 committed in term 2, where index 3 adds node
 * 4 as a learner. Returns the first violation.
 */
function violationFor(snapshot: Partial<SnapshotMetadata>): string | null {
  const checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  const chain = new ConfigurationChain(three, checker);
  for (const index of [1, 2, 3, 4]) checker.entryAppended(1, index, 2, index, index !== 3);
  chain.appended(3, 2, four);
  checker.committed(1, 4);
  const check = createSnapshotInvariants(chain, checker, createViolationReporter(checker, 1));
  const good = { index: 4, term: 2, configuration: four, configurationIndex: 3 };
  check({ ...good, ...snapshot }, "writes");
  return checker.violations[0]?.explanation ?? null;
}

test("a snapshot whose term or configuration differs from the committed one is reported", () => {
  expect(violationFor({})).toBeNull();
  expect(violationFor({ configuration: structuredClone(four) })).toBeNull();
  expect(violationFor({ index: 2, configuration: three, configurationIndex: 0 })).toBeNull();
  expect(violationFor({ term: 1 })).toBe(
    "node 1 writes a snapshot of index 4 with term 1, but term 2 is committed there",
  );
  expect(violationFor({ configuration: three, configurationIndex: 0 })).toBe(
    "node 1 writes a snapshot of index 4 with the configuration of index 0 (voters 1 2 3), " +
      "but the one committed at index 3 is in effect (voters 1 2 3, learners 4)",
  );
  expect(violationFor({ configuration: { ...four, addresses: {} } })).toContain("index 3");
  expect(violationFor({ index: 2 })).toContain("but the one committed at index 0 is in effect");
});

test("a snapshot may have an empty configuration only before the first configuration entry", () => {
  const unknown = { configuration: empty, configurationIndex: 0 };
  expect(violationFor({ ...unknown, index: 2 })).toBeNull();
  expect(violationFor(unknown)).toContain("with the configuration of index 0 (voters none)");
});
