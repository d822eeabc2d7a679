/**
 * Tests of the core's validation: invalid options, out-of-range log operations and assertions of
 * its invariants.
 */
import { describe, expect, test } from "vitest";
import {
  command,
  logOf,
  emptyRecoveredState,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import { createRaft, type Entry, type RaftOptions, type SnapshotMetadata } from "./index.ts";
import {
  configurationAt,
  forgetConfigurations,
  recoveredConfigurations,
} from "./configurations.ts";
import { Core } from "./core.ts";
import { becomeFollower, handleRequestVoteResponse } from "./election.ts";
import { Log } from "./log.ts";
import { beforeHeartbeat } from "./reads.ts";
import { broadcastHeartbeat } from "./replication.ts";
import { Progress } from "./progress.ts";

const snapshotAt = (index: number, term: number): SnapshotMetadata => ({
  index,
  term,
  configuration: voters(1, 2, 3),
  configurationIndex: 0,
});

describe("option bounds", () => {
  const hardState = emptyRecoveredState.hardState;
  const invalidOptions: [Partial<RaftOptions>, string][] = [
    [{ incarnation: 0 }, "incarnation: expected a whole number from 1 up, got 0"],
    [{ electionTicksMax: 9 }, "electionTicksMax: expected a whole number from 10 up, got 9"],
    [{ entriesPerAppendMax: 0 }, "entriesPerAppendMax: expected a whole number from 1 up, got 0"],
    [{ bytesPerAppendMax: 0 }, "bytesPerAppendMax: expected a whole number from 1 up, got 0"],
    [{ inflightBytesMax: 0 }, "inflightBytesMax: expected a whole number from 1 up, got 0"],
    [{ uncommittedBytesMax: 0 }, "uncommittedBytesMax: expected a whole number from 1 up, got 0"],
    [{ snapshotChunkBytes: 0 }, "snapshotChunkBytes: expected a whole number from 1 up, got 0"],
    [{ trailingEntries: -1 }, "trailingEntries: expected a whole number from 0 up, got -1"],
    [{ priority: -1 }, "priority: expected a whole number from 0 up, got -1"],
    [{ leaseReads: true }, "leaseReads: expected off while checkQuorum is off: .*, got on"],
    [
      { initialConfiguration: { ...voters(1, 2), learners: [2, 3] } },
      "initialConfiguration: .*, got voters 1, 2; learners 2, 3",
    ],
    [
      { recovered: { ...emptyRecoveredState, hardState: { ...hardState, commitIndex: -1 } } },
      "recovered.hardState.commitIndex: expected a whole number from 0 up, got -1",
    ],
    [
      { recovered: { ...emptyRecoveredState, hardState: { ...hardState, votedFor: 0 } } },
      "recovered.hardState.votedFor: expected a whole number from 1 up, got 0",
    ],
  ];
  for (const [overrides, text] of invalidOptions) {
    test(`createRaft rejects ${text}`, () => {
      const refused = () => createRaft(optionsFor(1, overrides));
      expect(refused).toThrow(new RegExp(`^cannot create the core: ${text}$`));
    });
  }

  test("createRaft accepts the minimum value of each option", () => {
    const enough: Partial<RaftOptions>[] = [
      { heartbeatTicks: 5, electionTicksMin: 10, electionTicksMax: 10 },
      { entriesPerAppendMax: 1, bytesPerAppendMax: 1, inflightAppendsMax: 1, inflightBytesMax: 1 },
      { uncommittedBytesMax: 1, snapshotChunkBytes: 1, trailingEntries: 0, priority: 0 },
      { leaseReads: true, checkQuorum: true },
      { recovered: recovered(4, [], { snapshot: snapshotAt(5, 4) }) },
      { recovered: recovered(1, [], { votedFor: 1 }) },
    ];
    for (const options of enough) {
      expect(() => createRaft(optionsFor(1, options))).not.toThrow();
    }
  });
});

describe("log bounds", () => {
  test("a batch may use exactly its byte limit and always has at least one entry", () => {
    const log = new Log(0, 0, [command(1, 1, "abc"), command(2, 1, "de"), command(3, 1, "f")]);
    expect(log.batch(1, 9, 5).length).toBe(2);
    expect(log.batch(1, 9, 4).length).toBe(1);
    expect(log.batch(1, 9, 1).length).toBe(1);
    expect(log.batch(1, 1, 99).length).toBe(1);
  });

  test("the log throws on truncating or compacting entries that are already compacted", () => {
    const log = new Log(3, 1, [command(4, 1), command(5, 2)]);
    expect(() => log.truncateFrom(3)).toThrow("cannot truncate a compacted entry");
    expect(() => log.compactThrough(3)).toThrow("cannot compact at an index outside the log");
    expect(() => log.compactThrough(6)).toThrow("cannot compact at an index outside the log");
    log.compactThrough(5);
    expect([log.baseIndex, log.baseTerm, log.lastIndex]).toEqual([5, 2, 5]);
    log.append(command(6, 2));
    log.truncateFrom(6);
    expect(log.lastIndex).toBe(5);
  });

  test("Log.persisted returns true only when a completed ticket advances durableIndex", () => {
    const log = new Log(0, 0, []);
    log.append(command(1, 1));
    expect(log.takeUnstable(3).length).toBe(1);
    expect(log.takeUnstable(4)).toEqual([]);
    log.append(command(2, 1));
    log.takeUnstable(5);
    expect([log.persisted(2), log.durableIndex]).toEqual([false, 0]);
    expect([log.persisted(3), log.durableIndex]).toEqual([true, 1]);
    expect([log.persisted(4), log.durableIndex]).toEqual([false, 1]);
    expect([log.persisted(5), log.durableIndex]).toEqual([true, 2]);
  });
});

describe("invariant violations stop the core", () => {
  const coreWith = (overrides: Partial<RaftOptions>): Core => {
    const options = optionsFor(1, overrides);
    return new Core(options, recoveredConfigurations(options));
  };

  const granted = { type: "request-vote-response", preVote: false, voteGranted: true } as const;

  test("commitTo throws unless the index is above commitIndex and within the log", () => {
    const core = coreWith({ recovered: recovered(1, logOf(1, 1, 1), { commitIndex: 2 }) });
    for (const index of [1, 2, 4]) {
      expect(() => core.commitTo(index)).toThrow("commitIndex out of bounds");
    }
    core.commitTo(3);
    expect(core.commitIndex).toBe(3);
  });

  test("commitTo throws if a leader commits more bytes than were uncommitted", () => {
    const core = coreWith({ recovered: recovered(1, [command(1, 1, "abc")]) });
    core.role = "leader";
    core.uncommittedBytes = 2;
    expect(() => core.commitTo(1)).toThrow("more bytes committed than were uncommitted");
  });

  test("the core throws if the term decreases or a node that voted for another becomes leader", () => {
    const core = coreWith({ recovered: recovered(3, [], { votedFor: 2 }) });
    expect(() => becomeFollower(core, 2, null, { kind: "refused" })).toThrow(
      "the term must never decrease",
    );
    core.role = "candidate";
    core.votes.set(2, true);
    expect(() => handleRequestVoteResponse(core, 3, { ...granted, term: 3 })).toThrow(
      "a leader must have voted for itself",
    );
  });

  test("sending an append throws if nextIndex is beyond the log or not above matchIndex", () => {
    const core = coreWith({ recovered: recovered(1, logOf(1, 1)) });
    core.role = "leader";
    const peer = new Progress(2, 3, 0, core.options);
    core.peers.set(2, peer);
    for (const [matchIndex, nextIndex] of [
      [1, 1],
      [2, 1],
      [0, 4],
    ] as const) {
      Object.assign(peer, { matchIndex, nextIndex });
      expect(() => broadcastHeartbeat(core)).toThrow("nextIndex out of bounds");
    }
    Object.assign(peer, { matchIndex: 2, nextIndex: 3 });
    expect(() => broadcastHeartbeat(core)).not.toThrow();
  });

  test("the core throws on a malformed configuration in the recovered log", () => {
    const data = new Uint8Array([9]);
    const entries: Entry[] = [{ index: 1, term: 1, kind: "configuration", data }];
    expect(() => coreWith({ recovered: recovered(1, entries) })).toThrow(
      "a malformed configuration in the log",
    );
  });

  test("a failed assertion throws an error named AssertionError", () => {
    const core = coreWith({});
    const named = expect.objectContaining({ name: "AssertionError" }) as Error;
    expect(() => core.commitTo(1)).toThrow(named);
  });

  test("unacknowledged read rounds are discarded once they are too old for a lease", () => {
    const core = coreWith({ leaseReads: true, checkQuorum: true });
    for (; core.now < 1000; core.now++) beforeHeartbeat(core);
    expect(core.reads.roundTicks.length).toBeLessThanOrEqual(core.options.electionTicksMin + 1);
  });

  test("forgetConfigurations keeps the configuration active at the index and all later ones", () => {
    const core = coreWith({});
    core.configurations = [0, 3, 5].map((configurationIndex) => ({
      configuration: voters(1, 2, 3),
      configurationIndex,
    }));
    forgetConfigurations(core, 4);
    expect(core.configurations.map((at) => at.configurationIndex)).toEqual([3, 5]);
    expect(configurationAt(core, 4).configurationIndex).toBe(3);
    expect(() => configurationAt(core, 2)).toThrow(
      "cannot look up the configuration at a compacted index",
    );
  });
});
