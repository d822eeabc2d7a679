/**
 * A simulated user who takes a lesson in tests. It drives the same session as the web UI's form,
 * menus, Step, Freeze and tape, and it can click 'Next' to complete a step automatically.
 */
import { DEFAULT_TIMING, type ClientRequest, type ClusterAction } from "@raftarium/faults";
import type { ClusterView } from "@raftarium/observer";
import { Person } from "@raftarium/simulator/testing";
import type { LessonAction } from "../actions.ts";
import { doItForMe, setUp, type Move } from "../do-it.ts";
import type { Lesson } from "../lesson.ts";
import {
  forward,
  hasHappened,
  look,
  questionFrom,
  stepOf,
  textOf,
  tryQuestion,
  type Progress,
} from "../progress.ts";
import type { Names } from "../names.ts";
import { plainText } from "../words.ts";

/** The simulation speed, which is low enough for transient states to be observed. */
const SPEED = 1 / 5;
const FRAME_S = 0.02;
/** The maximum time to wait for a condition, in cluster time. */
const PATIENCE_S = 15;
const STEPS_MAX = 1500;

const NEEDS_TIME: readonly ClusterAction["kind"][] = [
  "remove-node",
  "set-voters",
  "wipe",
  "add-node",
];

interface Answer {
  readonly outcome: string;
  readonly value: string | null;
}

export class Student {
  readonly #person = new Person();
  /** The progress through the lesson, or null during setup. */
  #taken: Progress | null = null;
  /** The names that the student's own `run` actions bound during this step. */
  #found: Names = {};
  #calls = 0;
  /** The puts that were sent during this step, manually or by 'Next'. */
  #writes: (readonly [id: number, description: string])[] = [];
  /** The past view that is being shown, or null if the present is shown. */
  #past: ClusterView | null = null;

  constructor(lesson: Lesson, seed = lesson.seed) {
    this.#person.begins({ seed, nodeCount: lesson.nodes, actions: [] }, "leader", {
      speed: SPEED,
      frozen: true,
    });
    this.#taken = this.#carryOut(setUp(lesson, this.view));
    this.#see();
  }

  get #progress(): Progress {
    if (this.#taken === null) throw new Error("expected the lesson to be set up");
    return this.#taken;
  }

  get view(): ClusterView {
    return this.#past ?? this.#person.view;
  }

  get isDone(): boolean {
    return hasHappened(this.#progress);
  }

  /** The result text of the current step, or an empty string if the step is incomplete. */
  get seen(): string {
    const { seen, at } = this.#progress;
    return plainText(seen[at]?.pieces ?? []);
  }

  get writes(): readonly string[] {
    return this.#writes
      .filter(([id]) => this.#answer(id)?.outcome !== "failed")
      .map(([, what]) => what);
  }

  #answer(id: number): Answer | undefined {
    return (this.#person.answer(id) as { readonly answer: Answer } | undefined)?.answer;
  }

  /** The instructions of the current step. */
  get text(): string {
    return plainText(textOf(this.#progress));
  }

  get title(): string {
    return stepOf(this.#progress).title;
  }

  #see(): void {
    if (this.#past === null && this.#taken !== null) {
      this.#taken = look(this.#taken, this.#person.view);
    }
  }

  #pass(frozen: boolean): void {
    this.#leavePast();
    this.#person.says({ kind: "speed", speed: { speed: SPEED, frozen } });
    this.#see();
  }

  /**
   * Branches the simulation at the past view that is being shown, as acting in the past does in the
   * web UI.
   */
  #leavePast(): void {
    if (this.#past === null) return;
    const { timeUs, speed, frozen } = this.#past;
    this.#past = null;
    this.#person.says({ kind: "part", shownUs: timeUs, speed: { speed, frozen } });
  }

  #act(action: ClusterAction): void {
    // The node menu does not offer these actions while time is frozen.
    if (this.view.frozen && NEEDS_TIME.includes(action.kind)) return;
    if (action.kind === "heal") this.#undoTiming();
    this.#leavePast();
    // A real user cannot perform two actions in the same frame.
    this.#person.waits(FRAME_S);
    this.#calls += 1;
    const id = this.#calls;
    if (action.kind !== "request") this.#person.says({ kind: "act", id, action });
    else {
      const request: ClientRequest = { ...action.request, requestId: `by-hand-${id}` };
      this.#person.says({ kind: "ask", id, request });
      if (request.operation === "put") this.#writes.push([id, `${request.key} = ${request.value}`]);
    }
    this.#see();
  }

  /** Restores the default timing, as the 'Heal all' button does. */
  #undoTiming(): void {
    if (this.view.timing !== undefined) this.#act({ kind: "timing", timing: DEFAULT_TIMING });
  }

  /** Advances by one UI frame, or by one step if time is frozen. */
  #goOn(): void {
    if (this.view.frozen) this.#act({ kind: "step", step: { what: "next" } });
    else this.waits(FRAME_S);
  }

  /** Waits for the given number of wall-clock seconds. */
  waits(seconds: number): void {
    for (let frame = 0; frame < seconds / FRAME_S; frame += 1) {
      this.#person.waits(FRAME_S);
      this.#see();
    }
  }

  /**
   * Performs the actions in order. For a `run` action, steps or waits until its condition holds.
   */
  does(actions: readonly LessonAction[]): void {
    const { start } = this.#progress;
    for (const next of actions) {
      const now = () => ({ view: this.view, names: { ...this.#progress.names, ...this.#found } });
      if (next.kind === "run") {
        this.#goOnUntil(() => {
          const names = next.until({ ...now(), start });
          this.#found = { ...this.#found, ...names };
          return names !== null;
        });
      } else if ("action" in next) this.#act(next.action(now()));
      else this.#pass(next.kind === "freeze");
    }
  }

  #goOnUntil(isSo: () => boolean): boolean {
    for (let count = 0; count < STEPS_MAX && !isSo(); count += 1) {
      if (!this.view.frozen && count * FRAME_S * SPEED > PATIENCE_S) break;
      this.#goOn();
    }
    return isSo();
  }

  /** Steps or waits until the current step is complete. Returns false on timeout. */
  waitsForIt(): boolean {
    return this.#goOnUntil(() => this.isDone);
  }

  /**
   * Clicks 'Next', which completes the current step if necessary and otherwise moves to the next
   * step.
   */
  next(): void {
    if (!this.isDone) {
      this.#carryOut(doItForMe(this.#progress, this.view));
      this.#see();
      return;
    }
    const next = forward(this.#progress);
    this.#taken = next;
    this.#found = {};
    this.#writes = [];
    const isQuestion = next.at === next.lesson.steps.length;
    if (!isQuestion || hasHappened(next)) return this.#see();
    this.#past = questionFrom(next);
    this.#taken = look(tryQuestion(next, this.view), this.view);
  }

  #carryOut<Result>(moves: Generator<Move, Result, ClusterView>): Result {
    let move = moves.next();
    for (let count = 0; move.done !== true; count += 1) {
      if (count > 2 * STEPS_MAX) throw new Error("expected the step to complete, but it did not");
      const { value } = move;
      if (value.kind === "act") this.#act(value.action);
      else if (value.kind === "back") {
        this.#past = this.#progress.start;
        this.#writes = [];
      } else if (value.kind === "time") this.#goOn();
      else this.#pass(value.kind === "freeze");
      move = moves.next(this.view);
    }
    return move.value;
  }

  /** Reads a key with a linearizable get, letting time run until the cluster responds. */
  finds(key: string): string | null {
    this.#pass(false);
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
    this.#person.says({ kind: "ask", id, request });
    for (let count = 0; count < STEPS_MAX && this.#answer(id) === undefined; count += 1) {
      this.#person.waits(FRAME_S);
    }
    const answer = this.#answer(id);
    if (answer?.outcome !== "ok") throw new Error(`expected a response to 'get ${key}'`);
    return answer.value;
  }
}
