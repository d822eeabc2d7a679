/** Tests of the descriptions of log entries. */
import { encodeConfiguration } from "@raftarium/raft";
import { expect, test } from "vitest";
import { entryViewOf } from "./core-observations.ts";

const machine = { describe: () => "" };

test("the description of a configuration entry counts the voters, or names the learners", () => {
  const describe = (voters: number[], votersOutgoing: number[] = [], learners: number[] = []) => {
    const configuration = { voters, votersOutgoing, learners, addresses: {} };
    const data = encodeConfiguration(configuration);
    return entryViewOf({ index: 1, term: 1, kind: "configuration", data }, machine).description;
  };
  expect(describe([1, 2, 3, 6], [1, 2, 3])).toBe("joint: 3→4 voters");
  expect(describe([2, 3, 6], [1, 2, 3])).toBe("joint: 3→3 voters");
  expect(describe([1, 2, 3], [], [6])).toBe("learner 6");
  expect(describe([1, 2, 3])).toBe("3 voters");
  const data = new Uint8Array([1]);
  const unreadable = entryViewOf({ index: 1, term: 1, kind: "configuration", data }, machine);
  expect(unreadable.description).toBe("members");
});

test("the label of a joint configuration names both sets of voters", () => {
  const data = encodeConfiguration({
    voters: [3, 4, 5],
    votersOutgoing: [1, 2, 3],
    learners: [],
    addresses: {},
  });
  const { intent } = entryViewOf({ index: 1, term: 1, kind: "configuration", data }, machine);
  expect(intent?.label).toBe("joint: 1,2,3→3,4,5");
});

test("the commands of a custom state machine have a checksum, whatever their description", () => {
  const checksumOf = (byte: number) =>
    entryViewOf({ index: 1, term: 1, kind: "command", data: Uint8Array.of(byte) }, machine, true)
      .checksum;
  expect(checksumOf(1)).not.toBe(checksumOf(2));
});
