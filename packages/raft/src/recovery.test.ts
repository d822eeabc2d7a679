/** Tests of disaster recovery from a single surviving node (recovery.ts). */
import { describe, expect, test } from "vitest";
import { configurationEntry, registeredConfiguration, member } from "../test/directories.ts";
import { Driver, command, logOf, optionsFor, recovered, voters } from "../test/driver.ts";
import { createRandom } from "../test/random.ts";
import { loggedState, recoverAlone, type Configuration, type RecoveredState } from "./index.ts";

const survivor = { id: 3, address: "three:1", directoryId: 103, clusterId: 555 };
const alone: Configuration = {
  ...voters(3),
  addresses: { 3: "three:1", 5: "" },
  identities: { clusterId: 555, directories: { 3: 103 } },
};

/** Returns the state that storage recovers after the result of `recoverAlone` has been written. */
function after(before: RecoveredState, members: Configuration): RecoveredState {
  const { hardState, entries } = recoverAlone(before, members, survivor);
  return { ...before, hardState, entries: [...before.entries, ...entries] };
}

describe("recovery from a single survivor", () => {
  const members = { ...registeredConfiguration, addresses: { 1: "one:1", 5: "" } };
  // The surviving node does not know its last two entries to be committed.
  const log = [configurationEntry(1, 1, members), command(2, 1), command(3, 4), command(4, 4)];
  const before = recovered(6, log, { commitIndex: 2 });

  test("a recovered survivor elects itself and commits its whole log", () => {
    const options = optionsFor(3, { directoryId: 103, recovered: after(before, members) });
    const node = new Driver(options).lead();
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 1007, commitIndex: 6 });
    expect(node.raft.status().configuration).toEqual(alone);
    const applied = node.effects.flatMap((effect) =>
      effect.kind === "apply" ? effect.entries : [],
    );
    expect(applied.slice(0, 4)).toEqual(log);
  });

  test("a recovered cluster does not reuse the node ids of the old one", () => {
    const options = optionsFor(3, { directoryId: 103, recovered: after(before, members) });
    const node = new Driver(options).lead();
    const add = (nodeId: number) => {
      const change = { kind: "add-learner", nodeId, address: "new:1" } as const;
      const effects = node.step({ kind: "change-configuration", id: nodeId, change });
      return effects.some(({ kind }) => kind === "proposal-accepted");
    };
    expect([1, 2, 5, 6].map(add)).toEqual([false, false, false, true]);
  });

  test("recovery works from a snapshot with no entries after it", () => {
    const snapshot = { index: 9, term: 4, configuration: members, configurationIndex: 1 };
    const found = recovered(4, [], { snapshot });
    expect(loggedState(found)).toEqual({ lastIndex: 9, lastTerm: 4, configuration: members });
    const next = after(found, members);
    expect(next.entries).toMatchObject([{ index: 10, term: 1004 }]);
    expect(loggedState(next).configuration).toEqual(alone);
  });

  test("disaster recovery skips the terms that the old cluster may have used without the survivor", () => {
    const found = recovered(6, logOf(1, 2));
    expect(loggedState(found).configuration).toBeNull();
    expect(recoverAlone(found, registeredConfiguration, survivor).hardState).toMatchObject({
      term: 1006,
      votedFor: 3,
    });
  });
});

describe("old members whose disks reappear after a recovery", () => {
  /** Runs `nodes` for `rounds` ticks, delivering all messages with random delay and order. */
  function runNodes(nodes: readonly Driver[], rounds: number, seed: number): void {
    const random = createRandom(seed);
    const inFlight: (() => void)[] = [];
    for (let round = 0; round < rounds; round += 1) {
      for (const node of nodes) {
        const from = node.raft.basicStatus().id;
        node.tick();
        for (const { to, message } of node.sent()) {
          const sender = node.raft.senderTo(to);
          const target = nodes.find(({ raft }) => raft.basicStatus().id === to);
          inFlight.push(() => target?.step({ kind: "message", from, message, sender }));
        }
      }
      while (inFlight.length > 0 && random.integer(0, 3) > 0) {
        inFlight.splice(random.integer(0, inFlight.length - 1), 1)[0]!();
      }
    }
  }
  const features = [true, false].flatMap((preVote) =>
    [true, false].map((checkQuorum) => ({ preVote, checkQuorum })),
  );

  test.each(features)(
    "old members are excluded after a recovery even if they have elected a leader: %o",
    (overrides) => {
      for (let seed = 1; seed <= 20; seed += 1) {
        const random = createRandom(seed);
        const found = [1, 2].map((id) => member(id, { ...overrides, random }));
        // The recovered node (the survivor) is not running yet, and the other two nodes form a
        // majority of the old cluster.
        runNodes(found, seed % 2 === 0 ? 100 : 0, seed);
        const before = recovered(1, [
          command(1, 1),
          configurationEntry(2, 1, registeredConfiguration),
        ]);
        const node = new Driver(
          optionsFor(3, {
            ...overrides,
            directoryId: 103,
            recovered: after(before, registeredConfiguration),
          }),
        );
        runNodes([...found, node], 300, seed);
        expect(found.map(({ raft }) => raft.status().exclusion)).toEqual([
          "superseded",
          "superseded",
        ]);
        expect(node.raft.status()).toMatchObject({ role: "leader", term: 1002 });
        expect(node.raft.status().exclusion).toBeUndefined();
      }
    },
  );
});
