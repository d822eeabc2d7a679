/**
 * Runs one challenge or exercise on a simulation: detects the win, undoes moves and plays replays.
 * This module does not depend on React.
 */
import {
  createStartingForm,
  type Challenge,
  type DescribedMove,
  type Exercise,
  type GoalReached,
  type RunWithEndTime,
} from "@raftarium/lessons/challenges";
import type { RuleDecision } from "@raftarium/lessons/rules";
import { messageOf } from "../commands/types.ts";
import type { Simulation } from "../state/simulation.ts";
import { fillClientForm } from "../state/client-form.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { createStore } from "../base/store.ts";
import { uiStore } from "../state/ui.ts";
import { wait } from "../base/wait.ts";
import { isProvenImpossible, type Solution } from "./links.ts";
import { recordSolved } from "./progress.ts";

/** The source of the displayed actions. A run is the learner's only if it has no replayed action. */
export type RunAuthor = "learner" | "solution" | "link";

export interface ChallengeWin {
  readonly author: RunAuthor;
  readonly text: string;
  readonly moveCount: number;
  readonly end: RunWithEndTime;
  /** The last decision that broke the missing rule. */
  readonly decision: RuleDecision | null;
}

export interface ChallengeReplay {
  readonly moves: readonly DescribedMove[];
  /** The number of moves that are finished. */
  readonly doneCount: number;
  readonly isRunning: boolean;
}

/**
 * The result of replaying a winning run on correct Raft. If the goal is no longer reached,
 * `decision` is the one that prevented it.
 */
export type CorrectRaftOutcome =
  | { readonly kind: "held"; readonly decision: RuleDecision | null }
  | { readonly kind: "reached" };

export interface ChallengeState {
  readonly author: RunAuthor;
  /** The verdict on the solution in the page's link, whatever the user does during its replay. */
  readonly linked: {
    readonly name: string;
    readonly isImpossible: boolean;
    readonly isCorrect: boolean;
  } | null;
  /** True once the learner has answered that the goal cannot be reached. */
  readonly claimsImpossible: boolean;
  readonly hintCount: number;
  /** The moves of the displayed run. */
  readonly moves: readonly DescribedMove[];
  /** The moves that the last undo took back, until the learner makes another. */
  readonly undone: readonly Pick<DescribedMove, "text">[];
  readonly win: ChallengeWin | null;
  /** True once the run has continued past the win. */
  readonly hasRunOn: boolean;
  /** True if the run has used up the one election that its goal allows. */
  readonly isPastLimit: boolean;
  /** The replay that is running or has just ended, or null while the learner plays. */
  readonly replay: ChallengeReplay | null;
  /** True while the cluster runs correct Raft. */
  readonly hasRule: boolean;
  readonly outcome: CorrectRaftOutcome | null;
  readonly problem: string;
}

/** The time for which a move is announced before it is performed. */
const PAUSE_MS = 700;
/** A long replay shortens its pauses, so that they add up to no more than this. */
const PAUSES_MS_MAX = 20_000;
/** A wait is replayed at `REPLAY_SPEED`, or faster if it would take longer than this. */
const WAIT_US_MAX = 3_000_000;
const REPLAY_SPEED = 1 / 30;

/** A frozen cluster may pass this much time after the goal, while its disks finish. */
const SETTLE_US = 2000;

const NO_RESULT = {
  undone: [],
  hasRunOn: false,
  isPastLimit: false,
  win: null,
  replay: null,
  hasRule: false,
  outcome: null,
  problem: "",
} as const;

export class ChallengeController {
  readonly state = createStore<ChallengeState>({
    ...NO_RESULT,
    author: "learner",
    linked: null,
    claimsImpossible: false,
    hintCount: 0,
    moves: [],
  });
  readonly exercise: Exercise;
  /** The built-in challenge, or null for a lecturer's exercise. */
  readonly challenge: Challenge | null;
  readonly start: RunWithEndTime;
  readonly #simulation: Simulation;
  #isListing = false;
  /** True while Start over waits in the queue. A win that is recorded before it is discarded. */
  #isStartingOver = false;
  #task = new AbortController();
  /** Serializes operations that read the run, such as undo and recording a win. */
  #queue = Promise.resolve();

  constructor(
    simulation: Simulation,
    exercise: Exercise,
    challenge: Challenge | null,
    start: RunWithEndTime,
  ) {
    this.#simulation = simulation;
    this.exercise = exercise;
    this.challenge = challenge;
    this.start = start;
    simulation.trackGoal(exercise.goal, start.atUs);
    this.state.subscribe(() => {
      const { author, hasRule } = this.state.get();
      const isReplay = author !== "learner" || hasRule;
      if (isReplay !== simulation.state.get().isReplay) simulation.state.change({ isReplay });
    });
    let seen: GoalReached | null = null;
    simulation.state.subscribe(() => {
      const { goalReached, isLoading } = simulation.state.get();
      if (isLoading || goalReached === seen) return;
      seen = goalReached;
      const { replay, hasRule } = this.state.get();
      if (replay?.isRunning === true || hasRule) return;
      if (goalReached === null) return this.state.change(NO_RESULT);
      void simulation.commands.freeze();
      // Stop the automatic stepping of a held N key, as completing a lesson step does.
      lessonNavigation.change({ completedSteps: lessonNavigation.get().completedSteps + 1 });
      this.#enqueue(() => this.#recordWin());
    });
  }

  showHint(): void {
    this.state.change({
      hintCount: Math.min(this.state.get().hintCount + 1, this.exercise.hints.length),
    });
  }

  resetForm(): void {
    if (this.challenge !== null) fillClientForm(createStartingForm(this.challenge));
  }

  startOver(): void {
    this.stopReplay();
    this.resetForm();
    this.#isStartingOver = true;
    this.state.change({ win: null });
    this.#enqueue(async () => {
      this.#isStartingOver = false;
      this.state.change(NO_RESULT);
      this.#claim();
      await this.#simulation.restart(this.start);
    });
  }

  /** Lists the moves of the displayed run again. Calls that arrive in a burst share one replay. */
  listMoves(): void {
    if (this.#isListing) return;
    this.#isListing = true;
    this.#enqueue(async () => {
      this.#isListing = false;
      if (this.state.get().hasRule || this.#simulation.state.get().isLoading) return;
      const now = await this.#simulation.moment(null);
      const moves = await this.#simulation.referee("describeMoves", this.start, now);
      const { goal } = this.exercise;
      const isPastLimit =
        goal.isNextElection === true &&
        (await this.#simulation.referee("isPastLimit", now, goal, this.start.atUs));
      const { win, moves: before } = this.state.get();
      const isPastWin =
        win !== null &&
        (now.atUs > win.end.atUs + SETTLE_US ||
          now.run.actions.length > win.end.run.actions.length);
      this.state.change({
        moves,
        isPastLimit,
        hasRunOn: isPastWin,
        ...(moves.length > before.length && { undone: [] }),
      });
    });
  }

  /**
   * Takes back the move at a position of the list, and all later ones. By default, that is the last
   * action, Step or wait.
   */
  undo(position?: number): void {
    this.stopReplay();
    this.#enqueue(async () => {
      const { hasRule, win } = this.state.get();
      // After a replay on correct Raft, which is not the learner's run, Undo returns to the win.
      if (hasRule && win !== null) return this.#returnTo(win.end, []);
      const now = await this.#simulation.moment(null);
      if (position === undefined) {
        const before = await this.#simulation.referee("withoutLastStep", this.start, now);
        if (before !== null) return this.#returnTo(before, [{ text: "Step" }]);
      }
      const moves = await this.#simulation.referee("describeMoves", this.start, now);
      const undone = moves.slice(position ?? -1);
      if (undone.length === 0) return;
      const end = await this.#simulation.referee("withoutLastMove", this.start, now, undone.length);
      if (end !== null) await this.#returnTo(end, undone);
    });
  }

  async #returnTo(end: RunWithEndTime, undone: ChallengeState["undone"]): Promise<void> {
    this.state.change(NO_RESULT);
    await this.#simulation.restart(end);
    this.state.change({ undone });
    this.#claimIfUntouched(end);
  }

  /** Makes the run the learner's again if none of a replay's actions remains in it. */
  #claimIfUntouched({ run }: RunWithEndTime): void {
    if (
      run.actions.length === this.start.run.actions.length &&
      this.#simulation.state.get().goalReached === null
    )
      this.#claim();
  }

  #claim(): void {
    this.state.change({ author: "learner" });
    // A reload must resume the learner's attempt, instead of replaying the link's solution.
    const url = new URL(location.href);
    if (!url.searchParams.has("solution")) return;
    url.searchParams.delete("solution");
    history.replaceState(null, "", url);
  }

  showSolution(): void {
    const name = this.challenge?.name;
    if (name !== undefined)
      this.#showRun("solution", () => this.#simulation.referee("solution", name));
  }

  showLinkedSolution({ name = "", isImpossible = false, ...end }: Solution): void {
    if (isImpossible) {
      const linked = { name, isImpossible, isCorrect: isProvenImpossible(this) };
      return this.state.change({ author: "link", linked });
    }
    this.#showRun("link", async () => {
      const { exercise, start } = this;
      const reached = await this.#simulation.referee("checkGoal", end, exercise.goal, start.atUs);
      this.state.change({ linked: { name, isImpossible, isCorrect: reached !== null } });
      return end;
    });
  }

  /** Plays a run from the start, and reports whether it reaches the goal. */
  #showRun(author: RunAuthor, loadEnd: () => Promise<RunWithEndTime>): void {
    this.#replay({ ...NO_RESULT, author }, async (signal) => {
      await this.#play(this.start, await loadEnd(), signal);
      if (this.#simulation.state.get().goalReached !== null) await this.#recordWin();
      else if (signal.aborted) this.#claimIfUntouched(await this.#simulation.moment(null));
      else this.state.change({ problem: "These actions do not reach the goal." });
    });
  }

  replayWithRule(): void {
    const { win } = this.state.get();
    if (win === null) return;
    this.#replay({ hasRule: true, outcome: null, problem: "" }, async (signal) => {
      const { start, end, decision, reachesGoal } = await this.#simulation.referee(
        "replayWithRule",
        this.start,
        win.end,
        this.exercise.goal,
      );
      await this.#play(start, end, signal);
      if (signal.aborted) return;
      this.state.change({
        outcome: reachesGoal ? { kind: "reached" } : { kind: "held", decision },
      });
    });
  }

  /** Stops a replay where it is, so that the learner can take over. */
  stopReplay(): void {
    this.#task.abort();
  }

  #enqueue(work: () => Promise<void>): void {
    this.#queue = this.#queue
      .then(work)
      .catch((error: unknown) => this.state.change({ problem: messageOf(error) }));
  }

  #replay(change: Partial<ChallengeState>, work: (signal: AbortSignal) => Promise<void>): void {
    this.stopReplay();
    this.#task = new AbortController();
    const { signal } = this.#task;
    this.#enqueue(async () => {
      if (signal.aborted) return;
      this.state.change({ ...change, replay: { moves: [], doneCount: 0, isRunning: true } });
      uiStore.change({ replaying: true, markedMessage: null });
      try {
        await work(signal);
      } finally {
        uiStore.change({ replaying: false });
        const { replay } = this.state.get();
        this.state.change({ replay: replay && { ...replay, isRunning: false } });
      }
    });
  }

  async #play(start: RunWithEndTime, end: RunWithEndTime, signal: AbortSignal): Promise<void> {
    const moves = await this.#simulation.referee("describeMoves", start, end);
    await this.#simulation.restart(start);
    const pauseMs = Math.min(PAUSE_MS, PAUSES_MS_MAX / moves.length);
    for (const [doneCount, { actions, fromUs, untilUs }] of moves.entries()) {
      this.state.change({ replay: { moves, doneCount, isRunning: true } });
      await wait(pauseMs);
      if (signal.aborted) return;
      const speed = Math.max(REPLAY_SPEED, (untilUs - fromUs) / WAIT_US_MAX);
      await this.#simulation.play(actions, untilUs, speed, signal);
      if (signal.aborted) return;
    }
    this.state.change({ replay: { moves, doneCount: moves.length, isRunning: true } });
  }

  async #recordWin(): Promise<void> {
    const { goalReached } = this.#simulation.state.get();
    if (goalReached === null) return;
    const { text, atUs } = goalReached;
    const { run } = await this.#simulation.moment(null);
    const end = {
      run: { ...run, actions: run.actions.filter((timed) => timed.atUs <= atUs) },
      atUs,
    };
    const moveCount = await this.#simulation.referee("countMoves", this.start, end);
    const decision = await this.#simulation.referee("lastViolation", end);
    const { author } = this.state.get();
    if (author === "learner" && this.challenge !== null)
      recordSolved(this.challenge.name, moveCount);
    if (this.#isStartingOver) return;
    this.state.change({ win: { author, text, moveCount, end, decision }, problem: "" });
  }
}
