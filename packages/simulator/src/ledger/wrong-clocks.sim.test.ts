/** Tests the handovers of leaders with wrong clocks, for each kind of set of clocks. */
import { CUT } from "@raftarium/faults";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { expect, test, vi } from "vitest";
import type { RunContext } from "../clients/run-context.ts";
import { simulate } from "../fuzz/simulation.ts";
import type { HealedVoters } from "./healed-voters.ts";
import { LedgerScenario } from "./ledger-scenario.ts";
import { SlowCommands } from "./slow-commands.ts";
import type { WrongClocks } from "./wrong-clocks.ts";

const [SLOW, FAST] = [-300_000, 300_000];
const SECOND_US = 1_000_000;

type Check = (clocks: WrongClocks, voters: HealedVoters, run: RunContext) => void;

/** Returns a function that runs a check at the end of the first calm seed in which all voters are healed. */
function createRunner(priorities: boolean, nodeCount = 3) {
  let seed = 0;
  return (check: Check) => {
    using start = vi.spyOn(LedgerScenario.prototype, "start");
    using lastCheck = vi.spyOn(SlowCommands.prototype, "checkCommit");
    let isChecked = false;
    lastCheck.mockImplementation((voters) => {
      const { clocks } = start.mock.contexts.at(-1) as LedgerScenario;
      isChecked = voters.running.length === nodeCount;
      if (isChecked) check(clocks, voters, start.mock.lastCall![0]);
      return false;
    });
    const options = { nodeCount, seconds: 0.1, runsLedger: true, schedule: [] };
    const overrides = { priorities, preVote: true, checkQuorum: true, knobs: {} };
    for (; seed < 200; seed += 1) {
      const result = simulate({ ...options, seed, overrides });
      if (isChecked) return result;
    }
    throw new Error("expected a seed that checks the clocks, found none");
  };
}

const runners = { equal: createRunner(false), different: createRunner(true) };

test.each([
  ["one clock", [SLOW, SLOW, SLOW], null, "different"],
  ["one clock", [0, 0, 0], 1, "equal"],
  ["a slow and two right clocks", [0, SLOW, 0], null, "equal"],
  ["a slow and two right clocks", [0, SLOW, 0], 3, "different"],
  ["a fast and two right clocks", [0, 0, FAST], null, "different"],
  ["a fast and two right clocks", [0, 0, FAST], 1, "equal"],
  ["a right and two slow clocks", [SLOW, SLOW, 0], null, "equal"],
  ["a right and two slow clocks", [SLOW, SLOW, 0], 2, "equal"],
  ["a fast, a slow and a right clock", [FAST, SLOW, 0], null, "different"],
  ["a fast, a slow and a right clock", [FAST, SLOW, 0], 3, "equal"],
  ["a right and two different slow clocks", [SLOW, 0, 2 * SLOW], null, "equal"],
  ["a right and two different slow clocks", [SLOW, 0, 2 * SLOW], 2, "different"],
] as const)(
  "the best clock runs the commands: %s %j, stopped voter %s, %s priorities",
  (_name, skewsMs, stoppedId, priorities) => {
    const { violation, faults } = runners[priorities]((clocks, voters) => {
      const stopped = voters.running.find(({ nodeId }) => nodeId === stoppedId);
      clocks.checkSkews(voters, skewsMs, stopped);
    });
    expect(violation).toBeNull();
    expect(new Map(faults).has("replicas: handovers among several clocks")).toBe(true);
  },
);

/** Proposes a command each second at a voter, and returns the number of responses. */
function countResponses(voters: HealedVoters, process: VirtualProcess, seconds: number): number {
  let count = 0;
  for (let second = 0; second < seconds; second += 1) {
    voters.propose(3_000_000 + second, process, 5 * SECOND_US, () => (count += 1));
    voters.wait(SECOND_US);
  }
  return count;
}

/** Kills a process, and starts it after a delay instead of at once. */
function restartLater(process: VirtualProcess, { timeline }: RunContext, delayUs: number): void {
  const start = vi.spyOn(process, "start").mockReturnValue();
  process.kill();
  timeline.after(delayUs, () => {
    start.mockRestore();
    process.start();
  });
}

test("leadership stops circling between voters that reach different clocks", () => {
  const terms: number[] = [];
  const { violation } = createRunner(
    false,
    5,
  )((clocks, voters, { network }) => {
    // A fast node hands over to the majority, each of whose nodes finds itself behind the two fast ones.
    for (const nodeId of [4, 5]) clocks.skewsMs.set(nodeId, FAST);
    for (const source of [1, 2, 3])
      network.addFaults(
        [1, 2, 3]
          .filter((target) => target !== source)
          .map((target) => ({ ...CUT, source, target })),
      );
    const fast = voters.running[4]!;
    for (const seconds of [0, 40, 15]) {
      voters.wait(seconds * SECOND_US);
      terms.push(fast.term());
    }
    expect(countResponses(voters, fast, 3)).toBeGreaterThan(0);
  });
  expect(violation).toBeNull();
  expect(terms[1]).toBeGreaterThan(terms[0]! + 1);
  expect(terms[2]).toBe(terms[1]);
});

test("writes continue if the voter with the best clock crashes whenever it leads", () => {
  let [crashCount, responseCount] = [0, 0];
  const { violation } = runners.equal((clocks, voters, run) => {
    const [fast, right] = voters.running as [VirtualProcess, VirtualProcess];
    clocks.skewsMs.set(1, FAST).set(3, SLOW);
    const crashIfLeading = (): void => {
      if (right.isLeader()) {
        crashCount += 1;
        restartLater(right, run, SECOND_US / 2);
      }
      run.timeline.after(1000, crashIfLeading);
    };
    crashIfLeading();
    voters.wait(40 * SECOND_US);
    responseCount = countResponses(voters, fast, 20);
  });
  expect(violation).toBeNull();
  expect(crashCount).toBeGreaterThan(2);
  expect(responseCount).toBeGreaterThan(15);
});

test("a slow clock runs no command if the only other voter restarts during the handover", () => {
  const runnerIds = new Set<number>();
  const { violation } = runners.equal((clocks, voters, run) => {
    const [slow, right, stopped] = voters.running as [
      VirtualProcess,
      VirtualProcess,
      VirtualProcess,
    ];
    const transferTo = (id: number) =>
      voters.leader!.inside(({ node }) => node.transferLeadership(id));
    transferTo(2);
    countResponses(voters, right, 3);
    clocks.skewsMs.set(1, SLOW);
    restartLater(stopped, run, 1000 * SECOND_US);
    vi.spyOn(clocks, "checkRunner").mockImplementation((nodeId) => void runnerIds.add(nodeId));
    slow.inside(({ node }) =>
      vi.spyOn(node, "transferLeadership").mockImplementationOnce((id) => {
        run.timeline.soon(() => restartLater(right, run, 2.5 * SECOND_US));
        node.transferLeadership(id);
      }),
    );
    transferTo(1);
    voters.expect("node 2 to exit", () => right.running === null, 0);
    voters.expect("node 2 to return", () => right.running !== null, 3 * SECOND_US);
    // Node 2 must not win the next election by itself.
    slow.inside(({ node }) => node.campaign());
    voters.wait(10 * SECOND_US);
    voters.propose(3_100_000, slow, 5 * SECOND_US);
    voters.wait(5 * SECOND_US);
  });
  expect([violation, [...runnerIds]]).toEqual([null, [2]]);
});
