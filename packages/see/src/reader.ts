/**
 * Streaming reader that turns a program's output, live or from a file, into runs.
 *
 * The reader keeps only a summary of each run. To get the observations of an earlier run, read the
 * text again with the `only` option.
 */
import { dropOldest, type Observation } from "@raftarium/observer";
import { splitLine, type JsonObject } from "./events.ts";
import { nodeNameOf, parseMicroseconds } from "./fields.ts";
import { JoinedRuns } from "./runs/joined-logs.ts";
import { instanceKey } from "./runs/run-separation.ts";
import { SKIP_REASONS, withSkippedLine, type InputPosition, type SkipReason } from "./skips.ts";
import { ProgramVocabulary, type NameMappings } from "./vocabulary.ts";
import { LibraryLogParser } from "./libraries/library-logs.ts";
import { EtcdTraceParser } from "./libraries/etcd-trace.ts";
import { LineSplitter } from "./line-splitter.ts";
import {
  endsSeveralTests,
  isSameTest,
  markerOfRunEvent,
  parseTestMarker,
  parseTimeoutUs,
  TestMarkerParser,
  type TestMarker,
} from "./runs/test-markers.ts";
import { RunBuilder } from "./run-builder.ts";
import { LineMerger, type MergedLine } from "./merge.ts";
import type { PrintedLine, Run, SkippedLines } from "./run.ts";
import { GoTestJsonDecoder } from "./runs/go-test-json.ts";

export interface ReaderOptions {
  /** Called with each observation, in order, and the id of its run. */
  readonly onObservation: (observation: Observation, runId: number) => void;
  /** Called with each line of the program's own output, in order. */
  readonly onPrinted: (line: PrintedLine, runId: number) => void;
  /** Number of input sources, such as one per node. Defaults to 1. */
  readonly sources: number;
  /** Id of the only run to analyze. Other runs are still listed by `runs`, but without details. */
  readonly only: number;
  /** The program's own names for fields and roles. */
  readonly names: NameMappings;
}

export interface RaftLogReader {
  /** Consumes the next chunk of a source. Sources are numbered from 0. */
  read(text: string, source?: number): void;
  /**
   * Returns the source to read next, or null if all have ended. Reading another source works too,
   * but its lines are buffered in memory.
   */
  wants(): number | null;
  /** Ends one source, or all sources if `source` is omitted. */
  end(source?: number): void;
  /** Returns all runs so far, in order. A run keeps its object identity until it changes. */
  runs(): readonly Run[];
  /** Returns the lines that were skipped although no run has begun. */
  skippedOutsideRuns(): readonly SkippedLines[];
  /** Returns true if the output reports a failed test, even one that has started no node. */
  hasFailedTest(): boolean;
}

export function createReader(options: Partial<ReaderOptions> = {}): RaftLogReader {
  return new TextReader(options);
}

/** How many instances of nodes are remembered, so that their events reach the right run. */
const INSTANCES_MAX = 10_000;
/** Maximum number of tests that run in parallel. */
const OPEN_RUNS_MAX = 64;
/** Maximum number of outcomes remembered for tests whose output may follow later. */
const OUTCOMES_MAX = 10_000;

/** The id of a run's copy in joined logs, which takes its node's lines but is neither checked nor listed. */
const COPY_ID = 0;

const SKIPPABLE = /"raft": ?"(?:state|send|got)"/;
/** Matches U+FFFD, which the JSON encoder of Go prints as an escape. */
const REPLACEMENT = /\ufffd|\\ufffd/i;

class TextReader implements RaftLogReader {
  readonly #options: Partial<ReaderOptions>;
  readonly #merger: LineMerger;
  readonly #splitters: readonly LineSplitter[];
  readonly #libraryParsers: readonly LibraryLogParser[];
  readonly #goTestJson = new GoTestJsonDecoder((line, test) => {
    if (test !== null && parseTestMarker(line)?.does !== "begin") this.#switchToTest(test);
    this.#takeLine(line);
  });
  readonly #runs: RunBuilder[] = [];
  /** The start of the first run that is only a copy of another, because logs were joined. */
  #seam: InputPosition | null = null;
  /**
   * The runs that have not ended yet. New program output is assigned to the last run in this list.
   */
  #open: RunBuilder[] = [];
  /**
   * The most recently named test, until one of its nodes starts. If `isAlone` is true, starting it
   * closes all other runs.
   */
  #next: { readonly name: string; readonly isAlone: boolean } | null = null;
  /** True from a `run` event that announces a cluster until the next `start` event. */
  #isClusterAnnounced = false;
  /** True once the program has printed a `start` event. */
  #hasStarts = false;
  /** True once Go has paused a test to run it in parallel with others. */
  #hasParallelTests = false;
  /** Outcomes of tests whose captured output may be printed later, in the runner's summary. */
  readonly #outcomes = new Map<string, Run["outcome"]>();
  /** The run of each node instance that has printed its instance id (the `life` field). */
  readonly #runByInstance = new Map<string, RunBuilder>();
  /** The run for each value of the `run` field. */
  readonly #runByLabel = new Map<string, RunBuilder>();
  readonly #markers = new TestMarkerParser();
  readonly #joinedRuns = new JoinedRuns();
  readonly #vocabulary = new ProgramVocabulary();
  /** The test whose start was announced last, until it ends. */
  #announced: string | null = null;
  /** The run that has just failed. Go prints a panic of the test's own goroutine after its outcome. */
  #justFailed: RunBuilder | undefined;
  /**
   * Lines that were skipped while no run was open. They are attributed to the next run, or to the
   * last run if none follows.
   */
  #unassigned: readonly SkippedLines[] = [];
  #position: InputPosition = { order: 0, line: 0, source: 0, text: "", past: [] };
  #shiftUs = 0;
  /** See `MergedLine.eventUs`. */
  #eventUs = 0;
  #hasFailedTest = false;

  constructor(options: Partial<ReaderOptions>) {
    this.#options = options;
    const { sources = 1 } = options;
    this.#vocabulary.add(options.names);
    const traced = new EtcdTraceParser();
    this.#libraryParsers = Array.from({ length: sources }, () => new LibraryLogParser(traced));
    this.#merger = new LineMerger(sources, this.#vocabulary, (merged) => this.#takeMerged(merged));
    this.#splitters = this.#libraryParsers.map(
      (_, source) =>
        new LineSplitter((line) => {
          if (sources > 1) this.#merger.add(source, line);
          else
            this.#takeMerged({
              line,
              source,
              number: this.#position.line + 1,
              shiftUs: 0,
              past: [],
            });
        }),
    );
  }

  read(text: string, source = 0): void {
    this.#splitters[source]?.read(text);
  }

  wants(): number | null {
    return this.#merger.wants();
  }

  end(source?: number): void {
    const ended = source === undefined ? [...this.#splitters.keys()] : [source];
    for (const at of ended) {
      this.#splitters[at]?.end();
      this.#merger.end(at);
    }
    if (this.#merger.wants() !== null) return;
    for (const run of this.#open) run.close(this.#position);
    const last = this.#runs.at(-1);
    if (last !== undefined) this.#assignSkipped(last);
    this.#open = [];
  }

  #takeMerged({ line, source, number, shiftUs, past, eventUs = 0 }: MergedLine): void {
    this.#position = { order: this.#position.order + 1, line: number, source, text: line, past };
    [this.#shiftUs, this.#eventUs] = [shiftUs, eventUs];
    if (!this.#goTestJson.consume(line)) this.#takeLine(line);
  }

  runs(): readonly Run[] {
    const parallelFrom = this.#runs.find((run) => run.parallelFrom !== null)?.parallelFrom ?? null;
    if (parallelFrom !== null) for (const run of this.#runs) run.distrust(parallelFrom);
    const source = this.#runs.length > 1 ? this.#merger.findUnassignedCalls() : null;
    if (source !== null) for (const run of this.#runs) run.distrustClients(source);
    if (this.#seam !== null) for (const run of this.#runs) run.markJoined(this.#seam);
    return this.#runs.map((run) => run.run());
  }

  skippedOutsideRuns(): readonly SkippedLines[] {
    return this.#unassigned;
  }

  hasFailedTest(): boolean {
    return this.#hasFailedTest;
  }

  /**
   * Fast path for the `only` option: returns true for an event that cannot belong to the wanted
   * run, unless it may affect how the output is divided or read.
   */
  #canSkip(line: string): boolean {
    if (this.#open.length === 0 || this.#open.some(({ id }) => this.#isWanted(id))) return false;
    if (this.#open.some(({ name }) => this.#joinedRuns.needs(name, line))) return false;
    return (
      line.startsWith("{") && line.endsWith("}") && SKIPPABLE.test(line) && !line.includes('"run"')
    );
  }

  #takeLine(line: string): void {
    if (this.#canSkip(line)) return;
    const { events, rest, isBroken } = splitLine(line);
    const parser = this.#libraryParsers[this.#position.source]!;
    const libraryLine = events.length === 0 ? parser.read(rest) : null;
    if (libraryLine !== null) {
      for (const event of libraryLine.events) this.#takeEvent(event);
      if (libraryLine.isHumanReadable) this.#takePrinted(rest);
      return;
    }
    const marker = this.#markers.parse(rest);
    this.#hasParallelTests ||= rest.startsWith("=== PAUSE ");
    // One line can hold both a test's name and its first event, or both its last event and its
    // outcome. Handle names before events, and outcomes after them.
    const isEnd = marker !== null && !["begin", "in", "name"].includes(marker.does);
    if (marker !== null && !isEnd) this.#takeMarker(marker);
    for (const event of events) {
      // A decoder replaces all invalid bytes alike, so different names or commands may look equal.
      const isGarbled = REPLACEMENT.test(line) && JSON.stringify(event).includes("\ufffd");
      if (isGarbled) this.#skip(SKIP_REASONS.notUtf8);
      else this.#takeEvent(this.#vocabulary.event(event));
    }
    if (isBroken) this.#skip(SKIP_REASONS.truncated);
    const timeoutUs = isEnd ? parseTimeoutUs(rest) : null;
    if (timeoutUs !== null) this.#open.at(-1)?.timeOut(this.#runs[0]!.run().firstUs, timeoutUs);
    if (isEnd && endsSeveralTests(rest)) this.#open.at(-1)?.shareOutcome();
    if (isEnd) this.#takeMarker(marker);
    if (marker === null && rest.trim() !== "") this.#takePrinted(rest);
  }

  /** Records a skipped line that could belong to any of the open runs. */
  #skip(skip: SkipReason): void {
    for (const run of this.#open) run.lose(skip);
    const open = this.#open.at(-1);
    if (open === undefined)
      this.#unassigned = withSkippedLine(this.#unassigned, skip, this.#position);
    else open.recordSkipped(skip, this.#position);
  }

  #assignSkipped(run: RunBuilder): void {
    run.adoptSkipped(this.#unassigned);
    this.#unassigned = [];
  }

  #takeEvent(event: JsonObject): void {
    const { raft, us } = event;
    if (raft === "run") {
      const marker = markerOfRunEvent(event);
      this.#isClusterAnnounced = marker.does === "begin";
      return this.#takeMarker(marker);
    }
    if (raft === "map") {
      if (!this.#vocabulary.add(event["names"])) this.#skip(SKIP_REASONS.badMapping);
      return;
    }
    const key = instanceKey(event);
    const run = this.#runOf(event, key);
    if (raft === "start") this.#isClusterAnnounced = false;
    if (run === null) {
      // Events after the end of a named test are harmless. After an unnamed run, they may mean that
      // the end of the run was misread.
      const last = this.#runs.at(-1);
      if (last?.isNamed === true) last.takeEvent(event, this.#position, null);
      else last?.recordSkipped(SKIP_REASONS.afterEnd, this.#position);
      return;
    }
    if (key !== null && this.#runByInstance.get(key) !== run) {
      this.#runByInstance.set(key, run);
      dropOldest(this.#runByInstance, INSTANCES_MAX);
    }
    this.#joinedRuns.take(run, event);
    run.takeEvent(event, this.#position, parseMicroseconds(us), this.#shiftUs);
  }

  /**
   * Returns the run that an event belongs to, or null if there is none. A `start` event begins the
   * next run. Other events stay in the current run even after the next test is announced, because
   * old nodes may keep running for a while.
   */
  #runOf(event: JsonObject, key: string | null): RunBuilder | null {
    const isStart = event["raft"] === "start";
    this.#hasStarts ||= isStart;
    const label = nodeNameOf(event["run"]);
    if (label !== null) return this.#runLabeled(label, event);
    const open = this.#open.at(-1);
    if (isStart) return open === undefined || this.#next !== null ? this.#begin(event) : open;
    const known = key === null ? undefined : this.#runByInstance.get(key);
    if (known !== undefined && (this.#hasStarts || !known.isOver)) return known;
    if (open === undefined) return this.#hasStarts ? null : this.#begin(event);
    return this.#next !== null && !this.#hasStarts ? this.#begin(event) : open;
  }

  /** Returns the run that the `run` field of an event names. */
  #runLabeled(label: string, event: JsonObject): RunBuilder {
    const isStart = event["raft"] === "start";
    const known = this.#runByLabel.get(label);
    // Our instrumentation helpers give all clusters of one test the same label, so a newly
    // announced cluster closes the previous run.
    if (known !== undefined && isStart && this.#isClusterAnnounced) this.#close(known);
    if (known !== undefined && !known.isOver) {
      if (known !== this.#open.at(-1))
        this.#open = [...this.#open.filter((run) => run !== known), known];
      return known;
    }
    if (known !== undefined && !isStart && this.#hasStarts) return known;
    // The Go helper cannot see the name of a subtest, so it prints `Parent/#goroutine`.
    const [, parent] = /^(.*)\/#\d+$/.exec(label.slice(0, 500)) ?? [];
    const announced = this.#next?.isAlone === true ? this.#next.name : "";
    const name =
      parent !== undefined && `${announced}/`.startsWith(`${parent}/`) ? announced : label;
    const labeled = new Set(this.#runByLabel.values());
    const open = this.#open.find((run) => run.name === name && !labeled.has(run));
    this.#next = { name, isAlone: false };
    const run = open ?? this.#begin(event);
    this.#next = null;
    this.#runByLabel.set(label, run);
    dropOldest(this.#runByLabel, OPEN_RUNS_MAX * 4);
    return run;
  }

  /** Attributes the following output to the named test. */
  #switchToTest(name: string): void {
    const known = this.#open.find((run) => isSameTest(run.name, name));
    this.#next = known === undefined ? { name, isAlone: false } : null;
    if (known !== undefined) this.#open = [...this.#open.filter((run) => run !== known), known];
  }

  #takeMarker(marker: TestMarker): void {
    const open = this.#open.at(-1);
    this.#justFailed = undefined;
    switch (marker.does) {
      case "begin":
        this.#next = { name: marker.name, isAlone: true };
        this.#announced = marker.name;
        return;
      case "in":
        return this.#switchToTest(marker.name);
      case "name":
        if (open?.isNamed === false) open.rename(marker.name);
        else if (open === undefined) this.#next ??= { name: marker.name, isAlone: true };
        return;
      case "end":
        return this.#endTest(marker.name, marker.outcome);
      case "passed":
        if (this.#announced === null) return this.#endTest(null, "passed");
        // One Go test may go on to create another cluster.
        this.#next = { name: this.#announced, isAlone: true };
        this.#isClusterAnnounced = true;
        return;
      case "result":
        if (this.#announced !== null) this.#endTest(null, marker.outcome);
        return;
      case "package failed":
        this.#hasFailedTest = true;
        if (this.#announced !== null) this.#endTest(null, "failed");
    }
  }

  #endTest(name: string | null, outcome: Run["outcome"]): void {
    const open = this.#open.at(-1);
    // Go prints the results of subtests only at the end of their parent test.
    const wanted = name ?? this.#announced ?? "";
    const runs = name === null ? this.#open : this.#runs.slice(-OUTCOMES_MAX);
    const known = runs.findLast((run) => wanted !== "" && isSameTest(run.name, wanted));
    // Without -v, Go names only the failed tests, after all of their output.
    const isOther = name === null && wanted !== "" && this.#open.length > 1;
    const isUnnamed = (name === null && !isOther) || open?.isNamed === false;
    if (isUnnamed && open?.name === "" && name !== null) open.rename(name);
    const run = known ?? (isUnnamed ? open : undefined);
    if (run?.outcome === null) run.setOutcome(outcome);
    else if (name !== null) this.#remember(name, outcome);
    if (name !== null && this.#next?.name === name) this.#next = null;
    if (wanted === this.#announced) this.#announced = null;
    if (this.#next === null) this.#isClusterAnnounced = false;
    if (run !== undefined) this.#close(run);
    if (outcome !== "failed") return;
    this.#justFailed = run;
    this.#hasFailedTest = true;
  }

  #remember(name: string, outcome: Run["outcome"]): void {
    if (this.#outcomes.size < OUTCOMES_MAX) this.#outcomes.set(name, outcome);
  }

  #takePrinted(text: string): void {
    const open = this.#open.at(-1);
    (this.#justFailed ?? open)?.readPanic(text, this.#position);
    if (open === undefined) return;
    const { id } = open;
    const atUs = Math.max(open.nowUs, this.#eventUs);
    const nodeId = open.takePrinted(text, this.#position);
    if (this.#isWanted(id)) {
      const { line, source } = this.#position;
      this.#options.onPrinted?.({ atUs, nodeId, text, line, source }, id);
    }
  }

  #begin(event: JsonObject): RunBuilder {
    this.#justFailed = undefined;
    const { name, isAlone } = this.#next ?? { name: "", isAlone: true };
    this.#next = null;
    const isCopy = this.#joinedRuns.begin(name, event);
    if (isCopy) this.#seam ??= this.#position;
    const id = isCopy ? COPY_ID : this.#runs.length + 1;
    const { onObservation } = this.#options;
    const emit = (observation: Observation): void => onObservation?.(observation, id);
    for (const other of isAlone ? this.#open : this.#open.slice(0, -OPEN_RUNS_MAX))
      this.#close(other);
    const run = new RunBuilder({
      id,
      name,
      position: this.#position,
      vocabulary: this.#vocabulary,
      isMerged: this.#splitters.length > 1,
      hasParallelTests: this.#hasParallelTests,
      onObservation: this.#isWanted(id) ? emit : null,
    });
    this.#assignSkipped(run);
    const ended = name === "" ? undefined : this.#outcomeOf(name);
    if (ended !== undefined) run.setOutcome(ended);
    if (!isCopy) this.#runs.push(run);
    this.#open.push(run);
    return run;
  }

  #outcomeOf(name: string): Run["outcome"] | undefined {
    const known = [...this.#outcomes.keys()].find((other) => isSameTest(other, name));
    return known === undefined ? undefined : this.#outcomes.get(known);
  }

  #close(run: RunBuilder): void {
    if (!this.#open.includes(run)) return;
    run.close(this.#position);
    this.#open = this.#open.filter((other) => other !== run);
  }

  #isWanted(runId: number): boolean {
    return runId !== COPY_ID && (this.#options.only ?? runId) === runId;
  }
}
