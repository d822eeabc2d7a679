/**
 * A simulated user who takes a lesson in tests. It drives the same simulation session as the web
 * UI, and reacts to progress as the UI's lesson controller does.
 */
import type { ClusterAction } from "@raftarium/faults";
import type { ClusterView } from "@raftarium/observer";
import { SessionDriver } from "@raftarium/sim-cluster/testing";
import type { RemovableRule } from "@raftarium/sim-cluster/variants";
import { autoplayStep, type AutoplayMove } from "../autoplay.ts";
import type { Lesson } from "../lesson.ts";
import {
  needsRewind,
  checklistOf,
  deliverInSketch,
  hasRunOn,
  isStepComplete,
  nextStep,
  obstacleOf,
  restartStep,
  stepTextOf,
  stepsBefore,
  updateProgress,
  type LessonProgress,
} from "../progress.ts";
import { lessonRunOf, setUp } from "../setup.ts";
import { createStepInspector, toTrackedStep } from "../step-inspector.ts";
import { plainText } from "../template.ts";

/** The simulation speed, which is low enough for transient states to be observed. */
const SPEED = 1 / 5;
const FRAME_S = 0.02;
const MOVES_MAX = 10_000;

export class Student {
  readonly #driver = new SessionDriver();
  /** The progress through the lesson, or null during the setup and a rewind. */
  #progress: LessonProgress | null = null;
  #lastId = 0;
  /** The latest branch of the simulation, which is the displayed one. */
  #branchId = 1;
  /** The branch on which the lesson began, and on which each step then completed. */
  readonly #branchIds = [1];
  /** The number of times that a step was restarted, not counting the rewind to a question. */
  restarts = 0;

  constructor(lesson: Lesson, seed = lesson.seed, missingRule?: RemovableRule) {
    const { run, atUs } = lessonRunOf({ ...lesson, seed });
    this.#driver.begin({ ...run, ...(missingRule && { missingRule }) }, atUs ?? "leader", {
      speed: SPEED,
      frozen: true,
    });
    const moves = setUp(lesson, this.view);
    let move = moves.next();
    for (; move.done !== true; move = moves.next(this.view)) this.perform(move.value);
    this.#driver.onView = () => this.#update();
    this.#show(move.value);
  }

  get progress(): LessonProgress {
    if (this.#progress === null) throw new Error("expected the lesson to be set up");
    return this.#progress;
  }

  get view(): ClusterView {
    return this.#driver.view;
  }

  get isDone(): boolean {
    return isStepComplete(this.progress);
  }

  /** The explanation and the checklist of the current step. */
  get text(): string {
    const items = checklistOf(this.progress).map(({ text }) => `- ${plainText(text)}`);
    return [plainText(stepTextOf(this.progress)), ...items].join("\n");
  }

  /** The result text of the current step, or an empty string if the step is incomplete. */
  get result(): string {
    const { results, at } = this.progress;
    return plainText(results[at]?.pieces ?? []);
  }

  /** The explanation of the current obstacle, or an empty string if there is none. */
  get obstacle(): string {
    return plainText(obstacleOf(this.progress)?.text ?? []);
  }

  /** Returns the revision of a node's store, which counts the writes that it has applied. */
  revisionAt(nodeId: number): number {
    return this.#driver.session.cluster?.keys(nodeId, { prefix: "", after: null })?.revision ?? 0;
  }

  #update(): void {
    if (this.#progress === null) return;
    const wasDone = this.isDone;
    this.#progress = updateProgress(this.#progress, this.view);
    if (wasDone || !this.isDone) return;
    this.#branchIds[this.#progress.results.length] = this.#branchId;
  }

  /** Continues from `progress`, and lets the simulation check its step. */
  #show(progress: LessonProgress): void {
    this.#progress = progress;
    const step = toTrackedStep(progress);
    this.#driver.session.inspectView = step && createStepInspector(step, progress.lesson);
    this.#update();
    if (this.progress.attempt.eventNames !== undefined) this.#setSpeed({ frozen: true });
  }

  #setSpeed(change: { readonly speed?: number; readonly frozen?: boolean }): void {
    this.#driver.send({ kind: "speed", speed: change });
  }

  act(action: ClusterAction): void {
    // Wait one UI frame, because a real user cannot perform two actions in the same frame.
    this.wait(FRAME_S);
    this.#lastId += 1;
    const id = this.#lastId;
    if (action.kind !== "request") this.#driver.send({ kind: "act", id, action });
    else {
      const request = { ...action.request, requestId: `student-${id}` };
      this.#driver.send({ kind: "ask", id, request });
    }
  }

  /** Waits for the given number of wall-clock seconds. */
  wait(seconds: number): void {
    this.#driver.wait(seconds);
  }

  /** Lets wall-clock time pass in which a busy host does not run the simulation. */
  stall(seconds: number): void {
    this.#driver.nowMs += seconds * 1000;
  }

  perform(move: AutoplayMove): void {
    if (move.kind === "act") this.act(move.action);
    else if (move.kind === "speed") this.#setSpeed({ speed: move.speed });
    else if (move.kind === "next") this.next();
    else if (move.kind === "deliver") {
      this.#show(deliverInSketch(this.progress, move.delivery));
    } else if (move.kind === "restart") {
      this.restarts += 1;
      this.#rewind();
    } else if (move.kind === "freeze" || move.kind === "thaw") {
      this.#setSpeed({ frozen: move.kind === "freeze" });
    } else if (move.kind === "time" && this.view.frozen) {
      this.act({ kind: "step", step: { what: "next" } });
    } else this.wait(FRAME_S);
  }

  #rewind(): void {
    const restarted = restartStep(this.progress);
    const { timeUs: shownUs, frozen } = restarted.start;
    const { speed } = this.view;
    this.#progress = null;
    // A displayed time is exact only on the branch that displayed it.
    const futureId = this.#branchIds[stepsBefore(restarted)]!;
    if (futureId !== this.#branchId) this.#driver.send({ kind: "go", futureId });
    this.#driver.send({ kind: "part", shownUs, speed: { speed, frozen } });
    this.#branchId += 1;
    while (this.#driver.session.advance());
    this.#show(restarted);
  }

  /** Moves on from a completed step. */
  next(): void {
    this.#progress = nextStep(this.progress);
    if (needsRewind(this.#progress) || hasRunOn(this.#progress, this.view)) this.#rewind();
    else this.#show(this.#progress);
  }

  /** Clicks 'Do it for me' and returns the moves that it made. */
  doItForMe(): readonly AutoplayMove[] {
    const moves: AutoplayMove[] = [];
    for (const move of autoplayStep(() => this)) {
      if (moves.push(move) > MOVES_MAX) throw new Error("expected the step to complete");
      this.perform(move);
    }
    return moves;
  }
}
