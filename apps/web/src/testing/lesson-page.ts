/**
 * Runs a lesson's controller, timeline and simulation without a browser. The test owns the clock, and
 * the page receives the worker's messages and draws its frames late, as on a slow computer.
 */
import {
  createStepInspector,
  lessonRunOf,
  setUpWhileFrozen,
  type Lesson,
  type LessonProgress,
} from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import { Session, LAZY_CODE, type SavedSession } from "@raftarium/sim-cluster";
import { ReplayedRun, findMoment, type UnhashedMoment } from "@raftarium/sim-cluster/testing";
import { vi } from "vitest";
import { LessonController } from "../lessons/controller.ts";
import type { MessageFromWorker, MessageToWorker } from "../sources/simulation-worker.ts";
import { createSimulation } from "../sources/simulation.ts";
import type { AppServices } from "../state/hooks.ts";
import type { Simulation } from "../state/simulation.ts";
import { createTimeline } from "../state/timeline.ts";

const TICK_MS = 50;
const FRAMES_MAX = 20_000;

/** Stands in for `simulation-worker.ts`, whose module can serve only one session. */
class LessonWorker extends EventTarget {
  readonly outbox: MessageFromWorker[] = [];
  readonly session = new Session(
    (message) =>
      this.outbox.push(
        message.kind === "observations"
          ? { kind: "observations", json: JSON.stringify(message.observations) }
          : message,
      ),
    () => performance.now(),
    LAZY_CODE,
  );
  readonly #lesson: Lesson;

  constructor(lesson: Lesson) {
    super();
    this.#lesson = lesson;
  }

  postMessage(message: MessageToWorker): void {
    const { session } = this;
    if (message.kind === "progress-stored") return;
    if (message.kind === "arrange") {
      const answer = session.follow((view) => setUpWhileFrozen(this.#lesson, view));
      this.outbox.push({ kind: "answer", id: message.id, answer });
    } else if (message.kind === "track-step") {
      session.inspectView = message.step && createStepInspector(message.step);
    } else session.receive(message as Parameters<Session["receive"]>[0]);
    while (session.advance());
  }

  /** Returns the session's state at once. The page ignores the response, because its own ids are positive. */
  save(): SavedSession {
    this.session.receive({ kind: "keep", id: 0 });
    while (this.session.advance());
    const response = this.outbox.findLast((each) => each.kind === "answer" && each.id === 0);
    return (response as { readonly answer: SavedSession }).answer;
  }
}

export class LessonPage {
  readonly controller: LessonController;
  readonly simulation: Simulation;
  readonly timeline = createTimeline();
  readonly #worker: LessonWorker;
  readonly #frameMs: () => number;
  #onFrame = (): unknown => false;
  #replayed: ReplayedRun | undefined;

  /**
   * Needs fake timers.
   * @param frameMs returns the time until the next frame.
   * @param isReal hides the simulation from the controller, which then treats it as real processes.
   */
  constructor(lesson: Lesson, frameMs: () => number, isReal = false) {
    const worker = new LessonWorker(lesson);
    this.#worker = worker;
    this.#frameMs = frameMs;
    vi.stubGlobal("Worker", function Worker() {
      return worker;
    });
    const simulation = createSimulation(
      Promise.resolve({ ...lessonRunOf(lesson), traceHash: null }),
    );
    this.simulation = simulation;
    simulation.start(this.timeline);
    const loop = {
      onFrame: (draw: () => boolean) => {
        this.#onFrame = draw;
        return () => {};
      },
    };
    const services = {
      timeline: this.timeline,
      loop,
      source: simulation,
      simulation: isReal ? null : simulation,
    };
    this.controller = new LessonController(lesson, services as unknown as AppServices);
  }

  get progress(): LessonProgress {
    return this.controller.state.get().progress!;
  }

  get view(): ClusterView {
    return this.timeline.recording().view();
  }

  /** Returns the moment at a display time, or the simulation's present one if that time is null. */
  momentAt(shownUs: number | null): UnhashedMoment {
    return findMoment(this.#worker.save(), shownUs);
  }

  /** Replays a moment. The result is valid until the next call. */
  replay(moment: UnhashedMoment): ReplayedRun {
    this.#replayed = this.#replayed?.moveTo(moment) ?? new ReplayedRun(moment);
    return this.#replayed;
  }

  /** Lets the simulation run until the next frame, and only then delivers its messages. */
  async frame(): Promise<void> {
    const worker = this.#worker;
    for (let leftMs = this.#frameMs(); leftMs > 0; leftMs -= TICK_MS) {
      vi.advanceTimersByTime(TICK_MS);
      while (worker.session.advance());
    }
    for (const data of worker.outbox.splice(0))
      worker.dispatchEvent(new MessageEvent("message", { data }));
    this.timeline.frame(performance.now());
    this.#onFrame();
    await vi.advanceTimersByTimeAsync(0);
  }

  /** Draws frames until the controller has finished what it is doing. */
  async idle(): Promise<void> {
    for (let count = 0; count === 0 || this.controller.state.get().isBusy; count += 1) {
      if (count === FRAMES_MAX) throw new Error("expected the lesson's controller to finish");
      await this.frame();
    }
  }

  /** Draws frames for a cluster time, unless time is frozen or `isOver` returns true earlier. */
  async wait(seconds: number, isOver = (): boolean => false): Promise<void> {
    const { cluster } = this.#worker.session;
    const untilUs = cluster!.nowUs + seconds * 1e6;
    do await this.frame();
    while (cluster!.nowUs < untilUs && !this.view.frozen && !isOver());
  }
}
