/**
 * Runs one lesson on the displayed cluster: sets it up, detects completed steps, and performs steps
 * on the user's behalf. This module does not depend on React.
 */
import {
  back,
  doItForMe,
  forward,
  hasHappened,
  look,
  questionFrom,
  tryQuestion,
  type Lesson,
  type Progress,
} from "@raftarium/lessons";
import { messageOf } from "../commands/types.ts";
import { createStore } from "../state/store.ts";
import type { Services } from "../state/use.ts";
import { keepProgress, keptProgress } from "./keeping.ts";
import { makeMoves, viewOf, type LessonCluster } from "./making.ts";
import { lessonsPlace } from "../state/lessons-place.ts";
import { prepare } from "./preparing.ts";

export interface LessonState {
  /** The lesson's progress, or null while the cluster is being set up. */
  readonly progress: Progress | null;
  /** True while the controller performs actions on the user's behalf. */
  readonly isDoing: boolean;
  /** Explains why the lesson cannot continue. Empty if there is no error. */
  readonly problem: string;
}

export class Conductor {
  readonly state = createStore<LessonState>({ progress: null, isDoing: false, problem: "" });
  readonly #lesson: Lesson;
  readonly #services: Services;
  readonly #endWatching: () => void;
  #stop = new AbortController();
  #isNextWanted = false;

  constructor(lesson: Lesson, services: Services) {
    this.#lesson = lesson;
    this.#services = services;
    this.#endWatching = services.loop.onFrame(() => {
      this.#watch();
      return false;
    });
    void this.#do(async (cluster) => {
      const kept = await keptProgress(lesson, cluster, services.simulation);
      this.state.change({
        progress: kept ?? (await prepare(cluster, lesson, services.simulation)),
      });
    });
    this.state.subscribe(() => {
      const { progress } = this.state.get();
      if (progress !== null) keepProgress(progress);
    });
  }

  /** Stops the controller. Called when another cluster is displayed. */
  end(): void {
    this.#stop.abort();
    this.#endWatching();
  }

  /** Advances to the next step. If the current step is incomplete, performs it instead. */
  next(): void {
    const { progress, isDoing } = this.state.get();
    if (progress === null) return;
    // A step can be complete while its actions are still running. Queue the click on Next so that
    // the user need not repeat it.
    if (isDoing) return void (this.#isNextWanted = hasHappened(progress));
    if (!hasHappened(progress)) return this.doIt();
    const next = forward(progress);
    const isAsked = next.at === this.#lesson.steps.length && !hasHappened(next);
    if (isAsked) this.#ask(next);
    else this.state.change({ progress: next });
  }

  back(): void {
    this.#isNextWanted = false;
    const { progress } = this.state.get();
    if (progress !== null) this.state.change({ progress: back(progress), problem: "" });
  }

  doIt(): void {
    const { progress } = this.state.get();
    if (progress === null || hasHappened(progress)) return;
    void this.#do(async (cluster) => {
      const view = this.#isPast ? progress.start : viewOf(cluster);
      await makeMoves(cluster, doItForMe(progress, view), false);
      this.#watch();
    });
  }

  /** Restarts the lesson's final question from its starting state. */
  again(): void {
    const { progress } = this.state.get();
    if (progress !== null) this.#ask(progress);
  }

  get #isPast(): boolean {
    return this.#services.timeline.getState().soughtUs !== null;
  }

  #watch(): void {
    const { progress } = this.state.get();
    if (progress === null || this.#isPast) return;
    const seen = look(progress, viewOf(this.#services));
    if (seen === progress) return;
    this.state.change({ progress: seen });
    lessonsPlace.change({ happened: lessonsPlace.get().happened + 1 });
  }

  /** Runs one task at a time. Starting a task aborts the previous one. */
  async #do(work: (cluster: LessonCluster) => Promise<void>): Promise<void> {
    const { timeline, source, simulation } = this.#services;
    this.#stop.abort();
    const stop = new AbortController();
    this.#stop = stop;
    this.#isNextWanted = false;
    this.state.change({ isDoing: true, problem: "" });
    const cluster: LessonCluster = {
      timeline,
      signal: stop.signal,
      isPrompt: simulation !== null,
      back: () => this.#goBack(),
      refused: (problem) => this.state.change({ problem }),
      commands() {
        const { soughtUs } = timeline.getState();
        return (soughtUs === null ? null : simulation?.commandsAt(soughtUs)) ?? source.commands;
      },
    };
    try {
      await work(cluster);
    } catch (error) {
      this.state.change({ problem: messageOf(error) });
    }
    if (this.#stop !== stop) return;
    this.state.change({ isDoing: false });
    if (!this.#isNextWanted) return;
    this.#isNextWanted = false;
    this.next();
  }

  #goBack(): void {
    const { timeline, simulation } = this.#services;
    const { progress } = this.state.get();
    if (simulation === null || progress === null) {
      throw new Error(
        "This step can no longer be completed. Reload the page to restart the lesson.",
      );
    }
    timeline.seek(progress.start.timeUs);
  }

  /**
   * Restores the starting state of the question: seeks back in a simulation, or replays the steps
   * on real processes.
   */
  #ask(progress: Progress): void {
    const { timeline, simulation } = this.#services;
    const from = questionFrom(progress);
    if (from === null) {
      return this.state.change({ progress: tryQuestion(progress, viewOf(this.#services)) });
    }
    if (simulation !== null) {
      this.#stop.abort();
      timeline.seek(from.timeUs);
      return this.state.change({ progress: tryQuestion(progress, from), isDoing: false });
    }
    this.state.change({ progress: null });
    void this.#do((cluster) => this.#replay(cluster, progress));
    return undefined;
  }

  async #replay(cluster: LessonCluster, asked: Progress): Promise<void> {
    let progress = await prepare(cluster, this.#lesson, null);
    for (let step = 0; step < (this.#lesson.question.from ?? 0); step += 1) {
      if (progress === null) return;
      await makeMoves(cluster, doItForMe(progress, viewOf(cluster)), false);
      progress = forward(look(progress, viewOf(cluster)));
    }
    if (progress === null) return;
    // Keep the completed steps, but update the names, which may now refer to other nodes.
    const names = { ...asked.names, ...progress.names };
    this.state.change({ progress: tryQuestion({ ...asked, names }, viewOf(cluster)) });
  }
}
