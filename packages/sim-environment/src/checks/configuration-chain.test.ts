/** Tests the invariants on the sequence of cluster configurations. */
import { createInvariantChecker } from "@raftarium/checker";
import type { Configuration } from "@raftarium/raft";
import { expect, test } from "vitest";
import { ConfigurationChain, LoggedConfigurations } from "./configuration-chain.ts";

function configuration(voters: number[], votersOutgoing: number[] = []): Configuration {
  return { voters, votersOutgoing, learners: [], addresses: {} };
}

/** Commits the configurations in order in term 1, and returns the reported violations. */
function violationsFor(...configurations: readonly Configuration[]): readonly string[] {
  const voters = [1, 2, 3];
  const checker = createInvariantChecker({ voters, durability: false });
  const chain = new ConfigurationChain(configuration(voters), checker);
  for (const [at, one] of configurations.entries()) {
    const index = at + 1;
    checker.entryAppended(1, index, 1, index, false);
    chain.appended(index, 1, one);
    checker.committed(1, index);
    chain.advance();
  }
  return checker.violations.map(({ explanation }) => explanation.replace(/^.*: /, ""));
}

test("the check of committed configurations accepts single-voter changes and joint consensus", () => {
  const joint = configuration([4, 5, 6], [1, 2, 3]);
  expect(violationsFor(configuration([1, 2, 3, 4]), configuration([1, 2, 4]))).toEqual([]);
  expect(violationsFor(joint, configuration([4, 5, 6]))).toEqual([]);
});

test("the check of committed configurations reports multi-voter changes and invalid joint transitions", () => {
  expect(violationsFor(configuration([1, 2, 3, 4, 5]))).toEqual([
    "more than one voter changes at once",
  ]);
  expect(violationsFor(configuration([4, 5], [1, 2]))).toEqual([
    "the outgoing voters differ from the previous voters",
  ]);
  const joint = configuration([4, 5, 6], [1, 2, 3]);
  expect(violationsFor(joint, configuration([1, 2, 3]))).toEqual([
    "a joint configuration must be followed by its incoming voters",
  ]);
  expect(violationsFor(joint, configuration([4, 5, 7], [4, 5, 6]))).toEqual([
    "a joint configuration follows another joint configuration",
  ]);
});

test("a leader that starts a change before the previous one is committed is reported", () => {
  const checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  const chain = new ConfigurationChain(configuration([1, 2, 3]), checker);
  chain.checkChangeStarted(1, 7, 5, 5);
  expect(checker.violations).toEqual([]);
  chain.checkChangeStarted(1, 7, 5, 4);
  expect(checker.violations[0]?.invariant).toBe("configuration chain");
});

test("a node that uses a configuration truncated from its log is reported", () => {
  const checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  const chain = new ConfigurationChain(configuration([1, 2, 3]), checker);
  const logged = new LoggedConfigurations();
  expect(logged.lastIndex).toBe(0);
  logged.appended(4);
  logged.truncateFrom(6);
  logged.appended(6);
  expect(logged.lastIndex).toBe(6);
  logged.truncateFrom(5);
  chain.checkActive(1, 4, logged.lastIndex);
  expect(checker.violations).toEqual([]);
  chain.checkActive(1, 6, logged.lastIndex);
  expect(checker.violations).toMatchObject([
    {
      invariant: "configuration chain",
      explanation: "node 1 uses the configuration of index 6, but the last one in its log is at 4",
    },
  ]);
  logged.installed(9);
  logged.truncateFrom(5);
  expect(logged.lastIndex).toBe(9);
});

test("after a restart, the log's last configuration applies, or the snapshot's once it is truncated", () => {
  const logged = new LoggedConfigurations();
  const data = new Uint8Array(0);
  const entries = [
    { index: 8, term: 2, kind: "configuration" as const, data },
    { index: 9, term: 2, kind: "command" as const, data },
  ];
  const last = { configuration: configuration([1, 2, 3]), configurationIndex: 3 };
  logged.started({ snapshot: { index: 7, term: 2, ...last }, entries });
  expect(logged.lastIndex).toBe(8);
  logged.truncateFrom(8);
  expect(logged.lastIndex).toBe(3);
});
