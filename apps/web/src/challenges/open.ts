/** Opens the challenge or the exercise that the page's URL names. */
import type { SavedSession } from "@raftarium/sim-cluster";
import { messageOf } from "../commands/types.ts";
import { openSet } from "./problem-sets.ts";
import { readSessionStorage } from "../base/browser-storage.ts";
import type { SavedRun } from "../sources/saved-run.ts";
import type { SharedRun } from "../sources/simulation-url.ts";
import { whenReady } from "../sources/simulation.ts";
import type { Simulation } from "../state/simulation.ts";
import { createStore } from "../base/store.ts";
import { ChallengeController } from "./controller.ts";
import { decodeExercise, decodeSolution, findChallenge } from "./links.ts";

interface OpenChallenge {
  readonly simulation: Simulation | null;
  /** Null while the challenge is being set up, or if it cannot be opened. */
  readonly controller: ChallengeController | null;
  readonly problem: string;
}

export const openedChallenge = createStore<OpenChallenge>({
  simulation: null,
  controller: null,
  problem: "",
});

/** In the link of a problem set, `exercise` is the number of one of its problems. */
async function exerciseOf(parameters: URLSearchParams): ReturnType<typeof decodeExercise> {
  if (!parameters.has("set")) return decodeExercise(parameters);
  const item = (await openSet(parameters)).items[Number(parameters.get("exercise")) - 1];
  if (item !== undefined && "exercise" in item) return item;
  throw new Error(
    "This link is damaged: expected 'exercise' to be the number of an exercise in the set.",
  );
}

async function createController(
  simulation: Simulation,
  parameters: URLSearchParams,
): Promise<ChallengeController> {
  const name = parameters.get("challenge");
  if (name === null) {
    const { exercise, start } = await exerciseOf(parameters);
    return new ChallengeController(simulation, exercise, null, start);
  }
  const challenge = findChallenge(name);
  return new ChallengeController(
    simulation,
    challenge,
    challenge,
    await simulation.referee("start", name),
  );
}

/** Releases up to 0.20.0 saved this fact apart from the run. */
function isReplay(saved: SavedRun): boolean {
  return saved.isReplay ?? readSessionStorage("raftarium.challenge-playing") === "false";
}

/**
 * Returns the run with which the simulation starts. Rejects with a user-facing message if the URL is
 * invalid.
 *
 * @param saved the run that was saved before a reload, if any.
 */
export async function openChallenge(
  simulation: Simulation,
  parameters: URLSearchParams,
  saved: SavedRun | null,
): Promise<SharedRun | SavedSession> {
  try {
    const controller = await createController(simulation, parameters);
    const { start } = controller;
    const solution = parameters.get("solution");
    const end = solution === null ? null : await decodeSolution(solution, start);
    openedChallenge.set({ simulation, controller, problem: "" });
    if (end !== null) void whenReady(simulation).then(() => controller.showLinkedSolution(end));
    // After a reload, resume the learner's own attempt, but not a replay.
    else if (saved !== null && !isReplay(saved)) return saved.session;
    return { ...start, traceHash: null };
  } catch (error) {
    openedChallenge.set({ simulation, controller: null, problem: messageOf(error) });
    throw error;
  }
}
