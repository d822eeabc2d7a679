/**
 * Loads the runs in a program's output and tracks which one is open. To support long outputs, the
 * text is read once to summarize all runs, and again for the details of the open run. This module
 * does not depend on React.
 */
import { createReader, mainFinding, type Reader, type Run } from "@raftarium/any-raft";
import type { Observation } from "@raftarium/observer";
import { messageOf } from "../commands/types.ts";
import { createReader as createRecordingReader } from "../sources/past.ts";
import { createPageRecording, type PageRecording } from "../state/recording.ts";
import { callNodes } from "../state/node-names.ts";
import { createStore } from "../state/store.ts";
import type { Timeline } from "../state/timeline.ts";
import { wait } from "../state/wait.ts";
import { withLosses } from "./lost.ts";
import { OpenedRun, type Opened } from "./opened-run.ts";
import { readPrinted, type Printed } from "./printed.ts";
import type { Story } from "./story.ts";

export interface OutputState {
  readonly runs: readonly Run[];
  /** True while more output may arrive. */
  readonly isReading: boolean;
  /** The id of the selected run, or null if none is selected yet. */
  readonly runId: number | null;
  /** The details of the selected run, or null while they are loading. */
  readonly opened: Opened | null;
  readonly problem: string | null;
  /** The playback rate, where 1 is the original speed. */
  readonly pace: number;
}

/** The run and moment to show first, as given in the URL. */
export interface Wish {
  readonly runId: number | null;
  /** Seconds since the start of the run, or null for the time of the main finding. */
  readonly atSeconds: number | null;
}

const SLICE_MS = 30;
const FLIGHT_SEEN_US = 250_000;
const PLAYED_US_MAX = 300_000_000;
const PUBLISH_MS = 200;
/** After this delay, a run that is still in progress is displayed as it streams in. */
const PATIENCE_MS = 1500;
/**
 * Message losses are inferred only for runs up to this many observations, because the whole run
 * must be held in memory.
 */
const LOSSES_MAX = 400_000;

export function isBroken(run: Run): boolean {
  return mainFinding(run)?.kind === "promise";
}

/**
 * Returns the most relevant run: one with a violation, then any finding, then a failed test, then
 * the first.
 */
function firstOf(runs: readonly Run[]): Run | undefined {
  return (
    runs.find(isBroken) ??
    runs.find(({ findings }) => findings.length > 0) ??
    runs.find(({ outcome }) => outcome === "failed") ??
    runs[0]
  );
}

/**
 * Returns the moment to show first: the requested one, then the main finding, then the last
 * election or commit.
 */
function momentOf(run: Run, wish: number | null, story: Story): number {
  if (wish !== null) return run.firstUs + Math.round(wish * 1_000_000);
  return mainFinding(run)?.atUs ?? story.heightUs ?? run.lastUs;
}

/**
 * Returns a playback rate that is slow enough to show messages in flight, yet plays the whole run
 * within a few minutes.
 */
function paceOf({ firstUs, lastUs }: Run, flightUs: number): number {
  return Math.min(1, Math.max(flightUs / FLIGHT_SEEN_US, (lastUs - firstUs) / PLAYED_US_MAX));
}

/** Returns a function that yields to the event loop once the current time slice is used up. */
function createNap(): () => Promise<void> {
  let endMs = performance.now() + SLICE_MS;
  return async () => {
    if (performance.now() < endMs) return;
    await wait(0);
    endMs = performance.now() + SLICE_MS;
  };
}

export class Output {
  readonly name: string;
  readonly state = createStore<OutputState>({
    runs: [],
    isReading: true,
    runId: null,
    opened: null,
    problem: null,
    pace: 1,
  });
  readonly #printed: Printed;
  readonly #wish: Wish;
  readonly #timeline: Timeline;
  readonly #ending = new AbortController();
  #reading = new AbortController();
  /** True once the user or a link has selected a run, which disables automatic selection. */
  #isChosen = false;

  constructor(printed: Printed, wish: Wish, timeline: Timeline) {
    this.name = printed.name;
    this.#printed = printed;
    this.#wish = wish;
    this.#timeline = timeline;
    this.#readAll().catch((error: unknown) => this.#fail(error));
  }

  end(): void {
    this.#ending.abort();
    this.#reading.abort();
    callNodes(null);
  }

  /** Opens the run that the user selected. */
  choose(runId: number): void {
    this.#isChosen = true;
    this.#open(runId, null);
  }

  #fail(error: unknown): void {
    if (this.#ending.signal.aborted) return;
    this.state.change({ problem: messageOf(error), isReading: false });
  }

  async #readAll(): Promise<void> {
    const reader = createReader({ sources: this.#printed.parts.length });
    const startedMs = performance.now();
    // Only output from a URL can keep growing. A file is read to its end quickly.
    const goesOn = this.#printed.addresses.length > 0;
    const nap = createNap();
    let publishedMs = 0;
    const publish = (isReading: boolean): void => {
      publishedMs = performance.now();
      this.state.change({ runs: reader.runs(), isReading });
      if (!this.#isChosen) this.#openFirst(goesOn && publishedMs - startedMs > PATIENCE_MS);
    };
    await readPrinted(this.#printed, reader, this.#ending.signal, async () => {
      if (performance.now() - publishedMs > PUBLISH_MS) publish(true);
      await nap();
    });
    publish(false);
  }

  /** Selects a run automatically, preferring the first with a violation. */
  #openFirst(isLate: boolean): void {
    const { runs, isReading, runId } = this.state.get();
    const isDone = (run: Run): boolean => run.isOver || !isReading;
    const wished = runs[(this.#wish.runId ?? 0) - 1];
    if (wished !== undefined && isDone(wished)) {
      this.#isChosen = true;
      this.#open(wished.id, this.#wish.atSeconds);
      return;
    }
    // The linked run has not been read completely yet.
    if (this.#wish.runId !== null && isReading) return;
    const shown = runs[(runId ?? 0) - 1];
    const first = firstOf(runs);
    if (first === undefined || (shown !== undefined && isBroken(shown))) return;
    if (isBroken(first) && isDone(first)) this.#open(first.id, null);
    else if (shown === undefined && !isReading) this.#open(first.id, null);
    else if (shown === undefined && isLate) this.#open(runs.length, null);
  }

  #open(runId: number, atSeconds: number | null): void {
    const run = this.state.get().runs[runId - 1];
    if (run === undefined || this.#ending.signal.aborted) return;
    this.#reading.abort();
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    this.state.change({ runId, opened: null });
    this.#read(run, atSeconds, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#fail(error);
    });
  }

  async #read(run: Run, atSeconds: number | null, signal: AbortSignal): Promise<void> {
    const goesOn = !run.isOver && this.state.get().isReading;
    const isWhole = !goesOn && run.observationCount <= LOSSES_MAX;
    callNodes(run.nodes);
    const recording = createPageRecording(run.firstUs);
    const opened = new OpenedRun();
    let batch: Observation[] = [];
    const reader = createReader({
      only: run.id,
      sources: this.#printed.parts.length,
      onObservation: (observation) => batch.push(observation),
      onPrinted: (line) => opened.print(line),
    });
    const now = (): Run => reader.runs()[run.id - 1] ?? run;
    const append = createRecordingReader(recording, signal, SLICE_MS);
    const take = async (): Promise<void> => {
      const observations = isWhole ? withLosses(batch) : batch;
      batch = [];
      for (const observation of observations) opened.take(observation);
      await append(observations);
    };
    const nap = createNap();
    let publishedMs = performance.now();
    // The reader knows the run only once the text reaches it.
    const isOver = (): boolean => reader.runs()[run.id - 1]?.isOver === true;
    await this.#untilOver(reader, signal, isOver, async () => {
      if (!isWhole) await take();
      await nap();
      if (!goesOn || performance.now() - publishedMs < PUBLISH_MS) return;
      publishedMs = performance.now();
      this.#follow(now(), opened, recording);
    });
    reader.end();
    await take();
    for (const finding of now().findings) opened.story.find(finding);
    this.#show(now(), opened, recording, momentOf(now(), atSeconds, opened.story));
    // Reread the finished run, because message losses can now be inferred.
    if (goesOn) await this.#read({ ...now(), isOver: true }, atSeconds, signal);
  }

  /** Reads the output only until the run is over. */
  async #untilOver(
    reader: Reader,
    signal: AbortSignal,
    isOver: () => boolean,
    taken: () => Promise<void>,
  ): Promise<void> {
    const enough = new AbortController();
    const either = AbortSignal.any([signal, enough.signal]);
    try {
      await readPrinted(this.#printed, reader, either, async () => {
        await taken();
        if (isOver()) enough.abort();
      });
    } catch (error) {
      if (!enough.signal.aborted || signal.aborted) throw error;
    }
  }

  /**
   * Follows a run in progress until an invariant is violated. If the user has moved to an earlier
   * moment, it stays displayed.
   */
  #follow(run: Run, opened: OpenedRun, recording: PageRecording): void {
    const { soughtUs, nowUs } = this.#timeline.getState();
    const { opened: before } = this.state.get();
    const isNewest = before === null || soughtUs === nowUs;
    if (isNewest && isBroken(run)) {
      this.#show(run, opened, recording, momentOf(run, null, opened.story));
      return;
    }
    this.#show(run, opened, recording, isNewest ? recording.lastUs() : (soughtUs ?? nowUs));
  }

  #show(run: Run, opened: OpenedRun, recording: PageRecording, atUs: number): void {
    callNodes(run.nodes);
    const lines = () => opened.story.lines.toReversed();
    const pace = paceOf(run, recording.flightUs());
    this.#timeline.open({ ...recording, lines }, atUs, pace);
    this.#timeline.setConnection({ state: "recorded", detail: "This was printed." });
    this.state.change({ opened: opened.shown(run), pace });
  }
}
