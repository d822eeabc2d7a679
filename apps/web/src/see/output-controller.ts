/**
 * Loads the runs in a program's output and tracks which run is open. To support long outputs, the
 * text is read twice: once to summarize all runs, and once for the details of the open run. This
 * module does not depend on React.
 */
import {
  createReader,
  findingAt,
  mainFinding,
  type Finding,
  type RaftLogReader,
  type Run,
} from "@raftarium/see";
import type { Observation } from "@raftarium/observer";
import { messageOf } from "../commands/types.ts";
import { createRecordingAppender } from "../sources/history.ts";
import { createUiRecording, type UiRecording } from "../state/recording.ts";
import { setNodeNames } from "../state/node-names.ts";
import { createStore } from "../base/store.ts";
import type { Timeline } from "../state/timeline.ts";
import { wait } from "../base/wait.ts";
import { createDowntimeInserter } from "./downtimes.ts";
import { withDroppedMessages } from "./message-loss.ts";
import { RunCollector, type RunDetails } from "./run-collector.ts";
import { readOutput, type ProgramOutput } from "./program-output.ts";
import type { RunTrace } from "./trace.ts";

export interface OutputState {
  readonly runs: readonly Run[];
  /** True while more of the program's output may arrive. */
  readonly isReading: boolean;
  /** The id of the selected run, or null if none is selected yet. */
  readonly runId: number | null;
  /** The details of the selected run, or null while they are loading. */
  readonly opened: RunDetails | null;
  /** The finding that a link or the user has selected, or null for the main finding. */
  readonly finding: Finding | null;
  readonly problem: string | null;
  /** The playback rate, where 1 is the original speed. */
  readonly rate: number;
}

/** The run and moment to show first, as given in the URL. */
export interface InitialSelection {
  readonly runId: number | null;
  /** Seconds since the start of the run, or null for the time of the main finding. */
  readonly atSeconds: number | null;
  /** The name of the finding to explain, if the time alone does not identify it. */
  readonly findingName?: string | null;
}

const SLICE_MS = 30;
const VISIBLE_FLIGHT_US = 250_000;
const PLAYBACK_US_MAX = 300_000_000;
const PUBLISH_MS = 200;
/** After this delay, a run that is still in progress is displayed as it streams in. */
const STREAM_AFTER_MS = 1500;
/**
 * Message losses are inferred only for runs up to this many observations, because the whole run
 * must be held in memory.
 */
const LOSS_INFERENCE_OBSERVATIONS_MAX = 400_000;

export function hasViolation(run: Run): boolean {
  return mainFinding(run)?.kind === "promise";
}

/** Returns the first run with a violation, or else with any finding, or else with a failed test. */
function worstRun(runs: readonly Run[]): Run | undefined {
  return (
    runs.find(hasViolation) ??
    runs.find(({ findings }) => findings.length > 0) ??
    runs.find(({ outcome }) => outcome === "failed")
  );
}

function timeUsOf({ firstUs }: Run, seconds: number): number {
  return firstUs + Math.round(seconds * 1_000_000);
}

/**
 * Returns the time to show first: the requested time if there is one, otherwise that of the main
 * finding, otherwise that of the last election or commit.
 */
function initialMoment(run: Run, initial: number | null, trace: RunTrace): number {
  if (initial !== null) return timeUsOf(run, initial);
  return mainFinding(run)?.atUs ?? trace.lastProgressUs ?? run.lastUs;
}

/**
 * Returns a playback rate that is slow enough to show messages in flight, yet plays the whole run
 * within a few minutes.
 */
function playbackRate({ firstUs, lastUs }: Run, flightUs: number): number {
  const rate = Math.max(flightUs / VISIBLE_FLIGHT_US, (lastUs - firstUs) / PLAYBACK_US_MAX);
  // A run without a duration has nothing to slow down.
  return rate === 0 ? 1 : Math.min(1, rate);
}

/** Returns a function that yields to the event loop once the current time slice is used up. */
function createYielder(): () => Promise<void> {
  let endMs = performance.now() + SLICE_MS;
  return async () => {
    if (performance.now() < endMs) return;
    await wait(0);
    endMs = performance.now() + SLICE_MS;
  };
}

export class OutputController {
  readonly name: string;
  readonly state = createStore<OutputState>({
    runs: [],
    isReading: true,
    runId: null,
    opened: null,
    finding: null,
    problem: null,
    rate: 1,
  });
  /** Called when the user selects a run. */
  onChoice: ((runId: number) => void) | null = null;
  readonly #output: ProgramOutput;
  readonly #initial: InitialSelection;
  readonly #timeline: Timeline;
  readonly #lifetime = new AbortController();
  #reading = new AbortController();
  /** True once the user or a link has selected a run, which disables automatic selection. */
  #isChosen = false;

  constructor(output: ProgramOutput, initial: InitialSelection, timeline: Timeline) {
    this.name = output.name;
    this.#output = output;
    this.#initial = initial;
    this.#timeline = timeline;
    this.#readAll().catch((error: unknown) => this.#fail(error));
  }

  end(): void {
    this.#lifetime.abort();
    this.#reading.abort();
    setNodeNames(null);
  }

  /** Returns the number of a line, with its file if there are several. */
  formatLine(line: number, source: number): string {
    const { partNames } = this.#output;
    return partNames.length > 1 ? `${line} of ${partNames[source]}` : String(line);
  }

  /** Opens the run that the user selected. */
  choose(runId: number): void {
    this.#isChosen = true;
    this.#open(runId, null);
    this.onChoice?.(runId);
  }

  /** Explains a finding of the open run, and shows its moment. */
  explain(finding: Finding): void {
    this.state.change({ finding });
    this.#timeline.seek(finding.atUs);
  }

  #fail(error: unknown): void {
    if (this.#lifetime.signal.aborted) return;
    this.state.change({ problem: messageOf(error), isReading: false });
  }

  async #readAll(): Promise<void> {
    const reader = createReader({ sources: this.#output.parts.length, names: this.#output.names });
    const startedMs = performance.now();
    // Only output that is read from a URL can keep growing, so a file is never treated as a stream.
    const isStreaming = this.#output.addresses.length > 0;
    const yieldIfDue = createYielder();
    let publishedMs = 0;
    let trailing: ReturnType<typeof setTimeout> | undefined;
    const publish = (isReading: boolean): void => {
      publishedMs = performance.now();
      this.state.change({ runs: reader.runs(), isReading });
      if (!this.#isChosen)
        this.#openFirst(isStreaming && publishedMs - startedMs > STREAM_AFTER_MS);
    };
    await readOutput(this.#output, reader, this.#lifetime.signal, async () => {
      clearTimeout(trailing);
      // The program may fall silent after this chunk, which may be the one that reports a failure.
      if (performance.now() - publishedMs > PUBLISH_MS) publish(true);
      else trailing = setTimeout(publish, PUBLISH_MS, true);
      await yieldIfDue();
    }).finally(() => clearTimeout(trailing));
    publish(false);
  }

  /** Selects a run automatically, and moves on when a worse one has ended. */
  #openFirst(isLate: boolean): void {
    const { runs, isReading, runId } = this.state.get();
    const isDone = (run: Run): boolean => run.isOver || !isReading;
    const requested = runs[(this.#initial.runId ?? 0) - 1];
    if (requested !== undefined && isDone(requested)) {
      this.#isChosen = true;
      this.#open(requested.id, this.#initial.atSeconds);
      return;
    }
    // The URL names a run that has not been read completely yet, so wait for it.
    if (this.#initial.runId !== null && isReading) return;
    const shown = runs[(runId ?? 0) - 1];
    if (shown !== undefined && hasViolation(shown)) return;
    const worst = worstRun(runs.filter(isDone));
    if (worst !== undefined) {
      if (worst !== shown) this.#open(worst.id, null);
    } else if (shown === undefined && !isReading) {
      this.#open(runs.find(({ skipped }) => skipped.length > 0)?.id ?? 1, null);
    } else if (shown === undefined && isLate) this.#open(runs.length, null);
  }

  #open(runId: number, atSeconds: number | null): void {
    const run = this.state.get().runs[runId - 1];
    if (run === undefined || this.#lifetime.signal.aborted) return;
    this.#reading.abort();
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    const { findingName = null } = this.#initial;
    const finding =
      atSeconds === null ? null : findingAt(run, timeUsOf(run, atSeconds), findingName);
    this.state.change({ runId, opened: null, finding });
    this.#read(run, atSeconds, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#fail(error);
    });
  }

  async #read(run: Run, atSeconds: number | null, signal: AbortSignal): Promise<void> {
    const isStreaming = !run.isOver && this.state.get().isReading;
    const isWhole = !isStreaming && run.observationCount <= LOSS_INFERENCE_OBSERVATIONS_MAX;
    setNodeNames(run.nodes);
    const recording = createUiRecording(run.firstUs);
    const opened = new RunCollector();
    let batch: Observation[] = [];
    const reader = createReader({
      only: run.id,
      sources: this.#output.parts.length,
      names: this.#output.names,
      onObservation: (observation) => batch.push(observation),
      onPrinted: (line) => opened.addPrintedLine(line),
    });
    // Prefer the summary from the first pass over the output. Only that pass has seen the other
    // runs, which may show that this run is inconclusive.
    const now = (): Run => {
      const summary = this.state.get().runs[run.id - 1];
      return summary?.isOver === true ? summary : (reader.runs()[run.id - 1] ?? run);
    };
    const append = createRecordingAppender(recording, signal, SLICE_MS);
    const withDowntimes = createDowntimeInserter(run.downtimes);
    const take = async (): Promise<void> => {
      const observations = (isWhole ? withDroppedMessages(batch) : batch).flatMap(withDowntimes);
      batch = [];
      for (const observation of observations) opened.addObservation(observation);
      await append(observations);
    };
    const yieldIfDue = createYielder();
    let publishedMs = performance.now();
    // The run is missing from `reader.runs()` until the reader has reached its start in the text.
    const isOver = (): boolean => reader.runs()[run.id - 1]?.isOver === true;
    await this.#untilOver(reader, signal, isOver, async () => {
      if (!isWhole) await take();
      await yieldIfDue();
      if (!isStreaming || performance.now() - publishedMs < PUBLISH_MS) return;
      publishedMs = performance.now();
      this.#follow(now(), opened, recording);
    });
    reader.end();
    await take();
    for (const finding of now().findings) opened.trace.addFinding(finding);
    this.#show(now(), opened, recording, initialMoment(now(), atSeconds, opened.trace));
    // Reread the finished run, because message losses can now be inferred.
    if (isStreaming) await this.#read({ ...now(), isOver: true }, atSeconds, signal);
  }

  /** Reads the output only until the run is over. */
  async #untilOver(
    reader: RaftLogReader,
    signal: AbortSignal,
    isOver: () => boolean,
    onChunk: () => Promise<void>,
  ): Promise<void> {
    const stop = new AbortController();
    const either = AbortSignal.any([signal, stop.signal]);
    try {
      await readOutput(this.#output, reader, either, async () => {
        await onChunk();
        if (isOver()) stop.abort();
      });
    } catch (error) {
      if (!stop.signal.aborted || signal.aborted) throw error;
    }
  }

  /**
   * Keeps showing the latest state of a run in progress, until an invariant is violated. If the
   * user has moved to an earlier time, the display stays at that time.
   */
  #follow(run: Run, opened: RunCollector, recording: UiRecording): void {
    const { seekUs, nowUs } = this.#timeline.getState();
    const { opened: before } = this.state.get();
    const isNewest = before === null || seekUs === nowUs;
    if (isNewest && hasViolation(run)) {
      this.#show(run, opened, recording, initialMoment(run, null, opened.trace));
      return;
    }
    this.#show(run, opened, recording, isNewest ? recording.lastUs() : (seekUs ?? nowUs));
  }

  #show(run: Run, opened: RunCollector, recording: UiRecording, atUs: number): void {
    setNodeNames(run.nodes);
    const lines = () => opened.trace.lines.toReversed();
    const rate = playbackRate(run, recording.flightUs());
    this.#timeline.open({ ...recording, lines }, atUs, rate);
    this.#timeline.setConnection({ state: "recorded", detail: "This was printed." });
    this.state.change({ opened: opened.details(run), rate });
  }
}
