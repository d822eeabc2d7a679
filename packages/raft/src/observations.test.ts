/**
 * Tests that the core emits each observation exactly once, in the step in which the event happens.
 */
import { describe, expect, test } from "vitest";
import {
  command,
  Driver,
  logOf,
  observations,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import { encodeConfiguration, type Configuration, type Entry, type RaftOptions } from "./index.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

function observedNode(id: number, overrides: Partial<RaftOptions> = {}): Driver {
  return new Driver(optionsFor(id, { observing: true, ...overrides }));
}

function configurationEntry(index: number, term: number, configuration: Configuration): Entry {
  return { index, term, kind: "configuration", data: encodeConfiguration(configuration) };
}

describe("the log", () => {
  test("an append without conflicts emits log-appended and no log-truncated", () => {
    const node = observedNode(2);
    const entries = logOf(1, 1);
    const effects = node.receive(1, append(1, [0, 0], entries));
    expect(observations(effects, "log-appended")).toEqual([{ kind: "log-appended", entries }]);
    expect(observations(effects, "log-truncated")).toEqual([]);
  });

  test("an overlapping append reports only the new entries", () => {
    const node = observedNode(2, { recovered: recovered(1, logOf(1)) });
    const entries = logOf(1, 1, 1);
    const observed = observations(node.receive(1, append(1, [0, 0], entries)), "log-appended");
    expect(observed).toEqual([{ kind: "log-appended", entries: entries.slice(1) }]);
  });

  test("an append without new entries emits no log-appended", () => {
    const node = observedNode(2, { recovered: recovered(1, logOf(1, 1)) });
    const effects = node.receive(1, append(1, [0, 0], logOf(1, 1)));
    expect(observations(effects, "log-appended")).toEqual([]);
  });

  test("a conflicting append emits log-truncated before log-appended", () => {
    const node = observedNode(2, { recovered: recovered(1, logOf(1, 1, 1)) });
    const effects = node.receive(3, append(2, [1, 1], [command(2, 2)]));
    const kinds = effects.flatMap((effect) =>
      effect.kind === "observe" && effect.observation.kind.startsWith("log-")
        ? [effect.observation]
        : [],
    );
    expect(kinds).toEqual([
      { kind: "log-truncated", fromIndex: 2 },
      { kind: "log-appended", entries: [command(2, 2)] },
    ]);
  });
});

describe("proposals", () => {
  test("the proposals of one step emit one log-appended, and rejected proposals emit none", () => {
    const leader = observedNode(1).lead(2, 3);
    const observed = observations(leader.propose("a", "b"), "log-appended");
    expect(observed).toEqual([{ kind: "log-appended", entries: leader.raft.entries(2, 3) }]);
    expect(observations(observedNode(2).propose("a"), "log-appended")).toEqual([]);
  });
});

describe("elections", () => {
  test("resetting the election timer reports the new timeout", () => {
    const node = observedNode(1);
    const effects = node.timeOut();
    const { electionTimeoutTicks } = node.raft.status();
    expect(observations(effects, "election-timer-reset")).toEqual([
      { kind: "election-timer-reset", elapsedTicks: 0, timeoutTicks: electionTimeoutTicks },
    ]);
    expect(electionTimeoutTicks).toBeGreaterThanOrEqual(10);
  });

  test("each vote response emits votes-changed with the granted and rejected votes", () => {
    const node = observedNode(1, { initialConfiguration: voters(1, 2, 3, 4, 5) });
    node.step({ kind: "campaign" });
    node.receive(2, vote(1, true));
    const effects = node.receive(3, vote(1, false));
    expect(observations(effects, "votes-changed")).toEqual([
      { kind: "votes-changed", term: 1, preVote: false, granted: [1, 2], rejected: [3] },
    ]);
    const { votesGranted, votesRejected } = node.raft.status();
    expect([votesGranted, votesRejected]).toEqual([[1, 2], [3]]);
  });

  test("a pre-vote is reported with the term that it requests", () => {
    const node = observedNode(1, { preVote: true });
    const effects = node.step({ kind: "campaign" });
    expect(observations(effects, "votes-changed")).toEqual([
      { kind: "votes-changed", term: 1, preVote: true, granted: [1], rejected: [] },
    ]);
  });

  test("granting a vote emits role-changed, but granting a pre-vote does not", () => {
    const node = observedNode(2);
    const preVoteEffects = node.receive(1, requestVote(1, [0, 0], { preVote: true }));
    expect(observations(preVoteEffects, "role-changed")).toEqual([]);
    const voteEffects = node.receive(1, requestVote(1, [0, 0]));
    expect(observations(voteEffects, "role-changed").at(-1)).toMatchObject({
      term: 1,
      votedFor: 1,
    });
  });
});

describe("the configuration", () => {
  const old = voters(1, 2, 3);
  const next = voters(1, 2, 3, 4);

  test("a configuration is reported when it is appended, committed or reverted", () => {
    const node = observedNode(2);
    const observed = (effects: ReturnType<Driver["step"]>) =>
      observations(effects, "configuration-changed").map(({ configuration, index, committed }) => ({
        voters: configuration.voters,
        index,
        committed,
      }));
    const first = [configurationEntry(1, 1, old)];
    expect(observed(node.receive(1, append(1, [0, 0], first, { leaderCommit: 1 })))).toEqual([
      { voters: [1, 2, 3], index: 1, committed: false },
      { voters: [1, 2, 3], index: 1, committed: true },
    ]);
    const second = [configurationEntry(2, 1, next)];
    expect(observed(node.receive(1, append(1, [1, 1], second, { leaderCommit: 1 })))).toEqual([
      { voters: [1, 2, 3, 4], index: 2, committed: false },
    ]);
    // The previous configuration is active again, and is known to be committed.
    expect(observed(node.receive(3, append(2, [1, 1], [command(2, 2)])))).toEqual([
      { voters: [1, 2, 3], index: 1, committed: false },
      { voters: [1, 2, 3], index: 1, committed: true },
    ]);
  });

  test("the leader reports its own membership change as an appended entry", () => {
    const node = observedNode(1).lead(2, 3);
    node.acknowledge(2, 1);
    const change = { kind: "add-learner", nodeId: 4, address: "d" } as const;
    const effects = node.step({ kind: "change-configuration", id: 1, change });
    expect(observations(effects, "log-appended")).toEqual([
      { kind: "log-appended", entries: node.raft.entries(2, 2) },
    ]);
    expect(node.raft.entries(2, 2)[0]?.kind).toBe("configuration");
  });

  test("role-changed is emitted when a voter becomes a learner and when it becomes a voter again", () => {
    const node = observedNode(3);
    const without = configurationEntry(1, 1, voters(1, 2));
    const removed = node.receive(1, append(1, [0, 0], [without]));
    expect(observations(removed, "role-changed").map(({ role }) => role)).toEqual([
      "follower",
      "learner",
    ]);
    expect(node.raft.status().role).toBe("learner");
    const added = node.receive(1, append(1, [1, 1], [configurationEntry(2, 1, old)]));
    expect(observations(added, "role-changed").map(({ role }) => role)).toEqual(["follower"]);
    expect(node.raft.status().role).toBe("follower");
  });

  test("a configuration that keeps the node's role emits no role-changed", () => {
    const node = observedNode(3);
    node.receive(1, append(1, [0, 0]));
    const effects = node.receive(1, append(1, [0, 0], [configurationEntry(1, 1, next)]));
    expect(observations(effects, "role-changed")).toEqual([]);
  });

  test("a truncation that keeps the active configuration emits no configuration change", () => {
    const node = observedNode(2, { recovered: recovered(1, logOf(1, 1, 1)) });
    const effects = node.receive(3, append(2, [1, 1], [command(2, 2)]));
    expect(effects.filter(({ kind }) => kind === "configuration")).toEqual([]);
    expect(observations(effects, "configuration-changed")).toEqual([]);
  });

  test("a follower tracks no peer progress after a configuration change", () => {
    const node = observedNode(2);
    node.receive(1, append(1, [0, 0], [configurationEntry(1, 1, next)]));
    expect(node.raft.status().progress).toEqual([]);
  });
});

test("basicStatus reports the role, term, leader and indexes consistently with status", () => {
  const node = observedNode(2);
  node.receive(3, append(4, [0, 0], logOf(1, 4), { leaderCommit: 1 }));
  const basic = { id: 2, role: "follower", term: 4, votedFor: null, leaderId: 3, commitIndex: 1 };
  expect(node.raft.basicStatus()).toEqual({ ...basic, appliedIndex: 1 });
  expect(node.raft.status()).toMatchObject(basic);
});
