/** Tests the order of a challenge's operations while its simulation responds late. */
import { CHALLENGES } from "@raftarium/lessons/challenges";
import { expect, test, vi } from "vitest";
import { createStore } from "../base/store.ts";
import type { Simulation } from "../state/simulation.ts";
import { ChallengeController } from "./controller.ts";

// These modules need a browser.
vi.mock("../state/ui.ts", () => ({}));
vi.mock("../state/lesson-navigation.ts", () => ({
  lessonNavigation: createStore({ completedSteps: 0 }),
}));

test("Start over discards a win that is still being recorded, which would be stored again", async () => {
  vi.stubGlobal("location", new URL("https://example.org/"));
  const start = { run: { seed: 1, nodeCount: 3, actions: [] }, atUs: 0 };
  const [moment, restarted] = [Promise.withResolvers(), Promise.withResolvers<void>()];
  const simulation = {
    state: createStore({ isLoading: false, goalReached: null as object | null }),
    commands: { freeze() {} },
    trackGoal() {},
    moment: () => moment.promise,
    referee: () => null,
    restart: () => restarted.resolve(),
  };
  const { state } = simulation;
  const controller = new ChallengeController(
    simulation as unknown as Simulation,
    CHALLENGES[0]!,
    null,
    start,
  );
  const wins = new Set<unknown>();
  controller.state.subscribe(() => void wins.add(controller.state.get().win));
  state.change({ goalReached: { text: "", atUs: 0 } });
  controller.startOver();
  moment.resolve(start);
  await restarted.promise;
  expect([...wins]).toEqual([null]);
});
