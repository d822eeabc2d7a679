/**
 * The runs in what a program printed, and the one that is open. The text is read once for what all runs
 * are, and again for all of the one that is opened: so it may be long. It knows no React.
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
  /** More may come. */
  readonly isReading: boolean;
  /** Of the run that is chosen, or null: none yet. */
  readonly runId: number | null;
  /** null: it is being read. */
  readonly opened: Opened | null;
  readonly problem: string | null;
  /** How fast it is played; 1: as it went. */
  readonly pace: number;
}

/** Where to begin: as an address says it. */
export interface Wish {
  readonly runId: number | null;
  /** Seconds from the first moment of the run; null: where a promise broke. */
  readonly atSeconds: number | null;
}

const SLICE_MS = 30;
const FLIGHT_SEEN_US = 250_000;
const PLAYED_US_MAX = 300_000_000;
const PUBLISH_MS = 200;
/** After that, a run that goes on is shown as it comes. */
const PATIENCE_MS = 1500;
/** Of a longer run lost messages are not looked for: it would have to be in memory as a whole. */
const LOSSES_MAX = 400_000;

export function isBroken(run: Run): boolean {
  return mainFinding(run)?.kind === "promise";
}

/** The run that a person wants to see first. */
function firstOf(runs: readonly Run[]): Run | undefined {
  return (
    runs.find(isBroken) ??
    runs.find(({ findings }) => findings.length > 0) ??
    runs.find(({ outcome }) => outcome === "failed") ??
    runs[0]
  );
}

/** Where it broke; else where something went wrong; else where it was at its height. */
function momentOf(run: Run, wish: number | null, story: Story): number {
  if (wish !== null) return run.firstUs + Math.round(wish * 1_000_000);
  return mainFinding(run)?.atUs ?? story.heightUs ?? run.lastUs;
}

/** So that a message is seen to fly, but all of the run takes some minutes at most. */
function paceOf({ firstUs, lastUs }: Run, flightUs: number): number {
  return Math.min(1, Math.max(flightUs / FLIGHT_SEEN_US, (lastUs - firstUs) / PLAYED_US_MAX));
}

/** Lets frames have their turn. */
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
  /** A person has chosen, or a link did. */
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

  /** A person's choice. */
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
    // A file has an end, and is soon read.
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

  /** Until somebody chooses, the first that broke is open. */
  #openFirst(isLate: boolean): void {
    const { runs, isReading, runId } = this.state.get();
    const isDone = (run: Run): boolean => run.isOver || !isReading;
    const wished = runs[(this.#wish.runId ?? 0) - 1];
    if (wished !== undefined && isDone(wished)) {
      this.#isChosen = true;
      this.#open(wished.id, this.#wish.atSeconds);
      return;
    }
    // A link's run comes further on.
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
    // Until the text comes to it, this reader doesn't know the run.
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
    // Now that it is over, it is known which messages were lost.
    if (goesOn) await this.#read({ ...now(), isOver: true }, atSeconds, signal);
  }

  /** Reads no more of the text than it must. */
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

  /** The newest moment, until a promise breaks; whoever looks at an earlier one stays there. */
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
