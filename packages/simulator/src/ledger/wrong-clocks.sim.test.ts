/** Tests the handovers of leaders with wrong clocks, for each kind of set of clocks. */
import { CUT } from "@raftarium/faults";
import { expect, test, vi } from "vitest";
import type { RunContext } from "../clients/run-context.ts";
import { simulate } from "../fuzz/simulation.ts";
import type { HealedVoters } from "./healed-voters.ts";
import { LedgerScenario } from "./ledger-scenario.ts";
import { SlowCommands } from "./slow-commands.ts";
import { WrongClocks } from "./wrong-clocks.ts";

const [SLOW, FAST] = [-300_000, 300_000];

type Check = (clocks: WrongClocks, voters: HealedVoters, run: RunContext) => void;

/** Returns a function that runs a check at the end of the first calm seed with three healed voters. */
function createRunner(priorities: boolean) {
  let seed = 0;
  return (check: Check) => {
    using _commit = vi.spyOn(SlowCommands.prototype, "checkCommit").mockReturnValue(true);
    using _pause = vi.spyOn(SlowCommands.prototype, "checkPause").mockReturnValue();
    using _timer = vi.spyOn(SlowCommands.prototype, "checkPeriodicTimer").mockReturnValue();
    using start = vi.spyOn(LedgerScenario.prototype, "start");
    using spy = vi.spyOn(WrongClocks.prototype, "check");
    spy.mockImplementation(function (this: WrongClocks, voters) {
      check(this, voters, start.mock.lastCall![0]);
    });
    const options = { nodeCount: 3, seconds: 0.5, runsLedger: true, schedule: [] };
    const overrides = { priorities, preVote: true, checkQuorum: true, knobs: {} };
    for (; seed < 200; seed += 1) {
      const result = simulate({ ...options, seed, overrides });
      if (spy.mock.calls.length > 0) return result;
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

test("leadership stops circling between voters that reach different clocks", () => {
  const terms: number[] = [];
  let isAnswered = false;
  const { violation } = runners.equal((clocks, voters, { network }) => {
    // Node 2 hands over to the slow majority, whose nodes see only themselves and a better clock.
    for (const nodeId of [1, 3]) {
      clocks.skewsMs.set(nodeId, SLOW);
      network.addFaults([{ ...CUT, source: nodeId, target: 4 - nodeId }]);
    }
    const middle = voters.running[1]!;
    for (const durationUs of [0, 30_000_000, 20_000_000]) {
      voters.wait(durationUs);
      terms.push(middle.term());
    }
    voters.propose(3_000_000, middle, 5_000_000, () => (isAnswered = true));
    voters.wait(5_000_000);
  });
  expect([violation, isAnswered]).toEqual([null, true]);
  expect(terms[1]).toBeGreaterThan(terms[0]! + 1);
  expect(terms[2]).toBe(terms[1]);
});
