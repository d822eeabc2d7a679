/**
 * A simulated user who takes a lesson in tests. The user drives the same simulation session as the
 * web UI's controls (the request form, the menus, Step, Freeze and rewinding), and can click 'Next'
 * to complete a step automatically.
 */
import { DEFAULT_TIMING, type ClientRequest, type ClusterAction } from "@raftarium/faults";
import type { ClusterView } from "@raftarium/observer";
import { SessionDriver } from "@raftarium/simulator/testing";
import type { LessonAction } from "../actions.ts";
import { doItForMe, setUp, type Move } from "../autoplay.ts";
import type { Lesson } from "../lesson.ts";
import {
  nextStep,
  isStepComplete,
  updateProgress,
  questionFrom,
  stepOf,
  textOf,
  tryQuestion,
  type Progress,
} from "../progress.ts";
import type { Names } from "../names.ts";
import { plainText } from "../template.ts";

/** The simulation speed, which is low enough for transient states to be observed. */
const SPEED = 1 / 5;
const FRAME_S = 0.02;
/** The maximum time to wait for a condition, in cluster time. */
const WAIT_S_MAX = 15;
const STEPS_MAX = 1500;

const NEEDS_TIME: readonly ClusterAction["kind"][] = [
  "remove-node",
  "set-voters",
  "wipe",
  "add-node",
];

interface ClientResponse {
  readonly outcome: string;
  readonly value: string | null;
}

export class Student {
  readonly #person = new SessionDriver();
  /** The progress through the lesson, or null during setup. */
  #currentProgress: Progress | null = null;
  /**
   * The lesson names that the simulated student's `run` actions have bound during this lesson step.
   */
  #boundNames: Names = {};
  #calls = 0;
  /** The puts that were sent during this step, manually or by 'Next'. */
  #writes: (readonly [id: number, description: string])[] = [];
  /**
   * The cluster view at the past time that the student is looking at, or null if the present is
   * shown.
   */
  #past: ClusterView | null = null;

  constructor(lesson: Lesson, seed = lesson.seed) {
    this.#person.begin({ seed, nodeCount: lesson.nodes, actions: [] }, "leader", {
      speed: SPEED,
      frozen: true,
    });
    this.#currentProgress = this.#runMoves(setUp(lesson, this.view));
    this.#updateProgress();
  }

  get #progress(): Progress {
    if (this.#currentProgress === null) throw new Error("expected the lesson to be set up");
    return this.#currentProgress;
  }

  get view(): ClusterView {
    return this.#past ?? this.#person.view;
  }

  get isDone(): boolean {
    return isStepComplete(this.#progress);
  }

  /** The result text of the current step, or an empty string if the step is incomplete. */
  get seen(): string {
    const { seen, at } = this.#progress;
    return plainText(seen[at]?.pieces ?? []);
  }

  get writes(): readonly string[] {
    return this.#writes
      .filter(([id]) => this.#responseTo(id)?.outcome !== "failed")
      .map(([, description]) => description);
  }

  #responseTo(id: number): ClientResponse | undefined {
    return (this.#person.response(id) as { readonly answer: ClientResponse } | undefined)?.answer;
  }

  /** The instructions of the current step. */
  get text(): string {
    return plainText(textOf(this.#progress));
  }

  get title(): string {
    return stepOf(this.#progress).title;
  }

  #updateProgress(): void {
    if (this.#past === null && this.#currentProgress !== null) {
      this.#currentProgress = updateProgress(this.#currentProgress, this.#person.view);
    }
  }

  #setFrozen(frozen: boolean): void {
    this.#leavePast();
    this.#person.send({ kind: "speed", speed: { speed: SPEED, frozen } });
    this.#updateProgress();
  }

  /**
   * If a past time is being shown, branches the simulation from that time, as the web UI does when
   * the user acts in the past.
   */
  #leavePast(): void {
    if (this.#past === null) return;
    const { timeUs, speed, frozen } = this.#past;
    this.#past = null;
    this.#person.send({ kind: "part", shownUs: timeUs, speed: { speed, frozen } });
  }

  #act(action: ClusterAction): void {
    // The node menu does not offer these actions while time is frozen.
    if (this.view.frozen && NEEDS_TIME.includes(action.kind)) return;
    if (action.kind === "heal") this.#undoTiming();
    this.#leavePast();
    // Wait one UI frame, because a real user cannot perform two actions in the same frame.
    this.#person.wait(FRAME_S);
    this.#calls += 1;
    const id = this.#calls;
    if (action.kind !== "request") this.#person.send({ kind: "act", id, action });
    else {
      const request: ClientRequest = { ...action.request, requestId: `by-hand-${id}` };
      this.#person.send({ kind: "ask", id, request });
      if (request.operation === "put") this.#writes.push([id, `${request.key} = ${request.value}`]);
    }
    this.#updateProgress();
  }

  /** Restores the default timing, as the 'Heal all' button does. */
  #undoTiming(): void {
    if (this.view.timing !== undefined) this.#act({ kind: "timing", timing: DEFAULT_TIMING });
  }

  /** Advances by one UI frame, or by one step if time is frozen. */
  #advance(): void {
    if (this.view.frozen) this.#act({ kind: "step", step: { what: "next" } });
    else this.wait(FRAME_S);
  }

  /** Waits for the given number of wall-clock seconds. */
  wait(seconds: number): void {
    for (let frame = 0; frame < seconds / FRAME_S; frame += 1) {
      this.#person.wait(FRAME_S);
      this.#updateProgress();
    }
  }

  /**
   * Performs the actions in order. For a `run` action, steps or waits until its condition holds.
   */
  perform(actions: readonly LessonAction[]): void {
    const { start } = this.#progress;
    for (const next of actions) {
      const now = () => ({
        view: this.view,
        names: { ...this.#progress.names, ...this.#boundNames },
      });
      if (next.kind === "run") {
        this.#advanceUntil(() => {
          const names = next.until({ ...now(), start });
          this.#boundNames = { ...this.#boundNames, ...names };
          return names !== null;
        });
      } else if ("action" in next) this.#act(next.action(now()));
      else this.#setFrozen(next.kind === "freeze");
    }
  }

  #advanceUntil(predicate: () => boolean): boolean {
    for (let count = 0; count < STEPS_MAX && !predicate(); count += 1) {
      if (!this.view.frozen && count * FRAME_S * SPEED > WAIT_S_MAX) break;
      this.#advance();
    }
    return predicate();
  }

  /** Steps or waits until the current step is complete. Returns false on timeout. */
  waitForCompletion(): boolean {
    return this.#advanceUntil(() => this.isDone);
  }

  /**
   * Clicks 'Next', which completes the current step if necessary and otherwise moves to the next
   * step.
   */
  next(): void {
    if (!this.isDone) {
      this.#runMoves(doItForMe(this.#progress, this.view));
      this.#updateProgress();
      return;
    }
    const next = nextStep(this.#progress);
    this.#currentProgress = next;
    this.#boundNames = {};
    this.#writes = [];
    const isQuestion = next.at === next.lesson.steps.length;
    if (!isQuestion || isStepComplete(next)) return this.#updateProgress();
    this.#past = questionFrom(next);
    this.#currentProgress = updateProgress(tryQuestion(next, this.view), this.view);
  }

  #runMoves<Result>(moves: Generator<Move, Result, ClusterView>): Result {
    let move = moves.next();
    for (let count = 0; move.done !== true; count += 1) {
      if (count > 2 * STEPS_MAX) throw new Error("expected the step to complete, but it did not");
      const { value } = move;
      if (value.kind === "act") this.#act(value.action);
      else if (value.kind === "back") {
        this.#past = this.#progress.start;
        this.#writes = [];
      } else if (value.kind === "time") this.#advance();
      else this.#setFrozen(value.kind === "freeze");
      move = moves.next(this.view);
    }
    return move.value;
  }

  /** Reads a key with a linearizable get, letting time run until the cluster responds. */
  readKey(key: string): string | null {
    this.#setFrozen(false);
    this.#calls += 1;
    const id = this.#calls;
    const request: ClientRequest = {
      operation: "get",
      key,
      value: "",
      nodeId: null,
      serializable: false,
      once: false,
      requestId: `look-${id}`,
      timeoutMs: 10_000,
    };
    this.#person.send({ kind: "ask", id, request });
    for (let count = 0; count < STEPS_MAX && this.#responseTo(id) === undefined; count += 1) {
      this.#person.wait(FRAME_S);
    }
    const response = this.#responseTo(id);
    if (response?.outcome !== "ok") throw new Error(`expected a response to 'get ${key}'`);
    return response.value;
  }
}
