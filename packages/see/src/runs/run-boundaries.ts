/**
 * Decides where the runs of several files begin. A file is held at each line at which another run may
 * begin: a test's marker, the first event after it, and the start of a node that has none of its earlier
 * state. It waits there for the other files, because their clocks cannot tell which run a line belongs to.
 */
import type { JsonObject } from "../events.ts";
import { integerOf, nodeNameOf } from "../fields.ts";
import { NODES_MAX } from "../node-names.ts";
import type { ProgramVocabulary } from "../vocabulary.ts";
import { isBlank, type TermAndVote } from "./run-separation.ts";
import { TestMarkerParser, markerOfRunEvent, type TestMarker } from "./test-markers.ts";

export interface Line {
  readonly us: number;
  /** False if `us` is that of an earlier line. */
  readonly hasTime: boolean;
  readonly events: readonly JsonObject[];
  readonly marker: TestMarker | null;
}

/** The lines that were read, but not yet merged. */
export interface Lookahead<File> {
  head(file: File): Line;
  /** Returns the file's lines from its head on. */
  upcoming(file: File): Iterable<Line>;
  /** Returns true if the head of `receiver` has a message that `sender` sends only from its head on. */
  awaits(receiver: File, sender: File): boolean;
}

/** The next step of a merge. */
export type MergeStep<File> =
  /** The head of any of these files may be merged. */
  | { readonly does: "merge"; readonly files: readonly File[] }
  /** The marker at the head of `file` is merged. The heads of `copies` repeat it. */
  | { readonly does: "pass marker"; readonly file: File; readonly copies: readonly File[] }
  /** A new cluster starts, to which the earlier messages and clock offsets do not apply. */
  | { readonly does: "begin cluster" };

/**
 * The phase that all files are in.
 *
 * - `initial`: no marker has begun a run, and no cluster has started.
 * - `announced`: a marker has begun a run, whose cluster has not started yet.
 * - `running`: the files have started a cluster together.
 */
type Phase = "initial" | "announced" | "running";

/** A line is `held` while it waits at a boundary. Once it is `free`, it is never held again. */
type Gate = "held" | "free";

interface FileState {
  readonly markers: TestMarkerParser;
  hasMarkers: boolean;
  hasNodes: boolean;
  hasUnlabeledCalls: boolean;
  /** The last state of each node of the current cluster. */
  readonly nodes: Map<string | null, TermAndVote>;
  /** The line that was examined last, which is the head until the merge moves on. */
  examined: { readonly line: Line; readonly gate: Gate } | null;
}

export class RunBoundaries<File> {
  readonly #vocabulary: ProgramVocabulary;
  readonly #lookahead: Lookahead<File>;
  readonly #files: ReadonlyMap<File, FileState>;
  #phase: Phase = "initial";

  constructor(files: readonly File[], vocabulary: ProgramVocabulary, lookahead: Lookahead<File>) {
    this.#vocabulary = vocabulary;
    this.#lookahead = lookahead;
    const blank = { hasMarkers: false, hasNodes: false, hasUnlabeledCalls: false, examined: null };
    this.#files = new Map(
      files.map((file) => [file, { ...blank, markers: new TestMarkerParser(), nodes: new Map() }]),
    );
  }

  /** Returns true if a file has operations of clients, and does not say to which run they belong. */
  hasUnassignedCalls(file: File): boolean {
    return this.#stateOf(file).hasUnlabeledCalls && !this.#isDivisible(file);
  }

  /** Returns the marker in a line. Must be called for each line as it is read. */
  read(file: File, events: readonly JsonObject[], rest: string): TestMarker | null {
    const state = this.#stateOf(file);
    let marker = rest === "" ? null : state.markers.parse(rest);
    // A node may print a word such as "ERROR" for its own reasons.
    if (marker?.does === "result" && !state.hasMarkers) marker = null;
    for (const event of events) {
      const { raft, run } = event;
      if (raft === "run") marker = markerOfRunEvent(event);
      state.hasNodes ||= raft === "start" || raft === "state";
      state.hasUnlabeledCalls ||= raft === "call" && run === undefined;
    }
    state.hasMarkers ||= marker !== null;
    return marker;
  }

  /** Must be called for each line as it is merged. */
  take(file: File, { events, marker }: Line): void {
    if (marker?.does === "begin") this.#phase = "announced";
    const { nodes } = this.#stateOf(file);
    for (const event of events) {
      if (event["raft"] !== "state" || nodes.size > NODES_MAX) continue;
      const state = this.#vocabulary.event(event);
      nodes.set(nodeNameOf(state["node"]), readTermAndVote(state));
    }
  }

  /** @param files the files that have a head. There must be at least one. */
  nextStep(files: readonly File[]): MergeStep<File> {
    const held = files.filter((file) => this.#examine(file) === "held");
    const free = files.filter((file) => !held.includes(file));
    if (held.length > 0 && !free.some((file) => this.#isDivisible(file)))
      return this.#passMarker(held) ?? this.#startNodes(held) ?? this.nextStep(files);
    const awaited = held.find((file) => free.some((other) => this.#continuesRun(file, other)));
    if (awaited === undefined) return { does: "merge", files: free };
    this.#release(awaited);
    return this.nextStep(files);
  }

  /** Returns the first lines, as far as they certainly belong to one cluster. */
  takeCluster<Each extends Line>(lines: Iterable<Each>): Each[] {
    const taken: Each[] = [];
    let hasTerm = false;
    for (const line of lines) {
      const state = line.events.find(({ raft }) => raft === "state");
      const term = state && integerOf(this.#vocabulary.event(state)["term"]);
      if ((line.marker?.does === "begin" && taken.length > 0) || (hasTerm && term === 0)) break;
      hasTerm ||= (term ?? 0) > 0;
      taken.push(line);
    }
    return taken;
  }

  #stateOf(file: File): FileState {
    return this.#files.get(file)!;
  }

  /** Returns false for a file that shows no boundaries, so that only its timestamps can place its lines. */
  #isDivisible(file: File): boolean {
    const { hasMarkers, hasNodes } = this.#stateOf(file);
    return hasMarkers || hasNodes;
  }

  #examine(file: File): Gate {
    const [state, line] = [this.#stateOf(file), this.#lookahead.head(file)];
    if (state.examined?.line !== line)
      state.examined = { line, gate: this.#isBoundary(file, line) ? "held" : "free" };
    return state.examined.gate;
  }

  #release(file: File): void {
    this.#stateOf(file).examined = { line: this.#lookahead.head(file), gate: "free" };
  }

  #isBoundary(file: File, { marker, events }: Line): boolean {
    if (marker?.does === "result") return !continuesAfterResult(this.#lookahead.upcoming(file));
    if (marker !== null) return true;
    if (this.#phase !== "running" && this.#isDivisible(file))
      return events.some(({ raft }) => raft !== "map");
    const start = events.find(({ raft }) => raft === "start");
    return start !== undefined && this.#startsBlank(file, start);
  }

  /** Returns true if a node of the current cluster starts again without its earlier state. */
  #startsBlank(file: File, start: JsonObject): boolean {
    const name = nodeNameOf(this.#vocabulary.event(start)["node"]);
    const old = this.#stateOf(file).nodes.get(name);
    if (old === undefined) return false;
    for (const { events } of this.#lookahead.upcoming(file)) {
      const state = events
        .map((event) => this.#vocabulary.event(event))
        .find(({ raft, node }) => raft === "state" && nodeNameOf(node) === name);
      if (state !== undefined) return isBlank(readTermAndVote(state), old, state);
    }
    return false;
  }

  /** Returns true if a message that a held file sends after its boundary shows that the run continues. */
  #continuesRun(held: File, receiver: File): boolean {
    const isMarked = this.#lookahead.head(held).marker !== null;
    if (isMarked && this.#stateOf(receiver).hasMarkers) return false;
    return this.#lookahead.awaits(receiver, held);
  }

  /** Chooses the marker that the held files pass next, or returns null if nodes must start first. */
  #passMarker(held: readonly File[]): MergeStep<File> | null {
    const heads = held.map((file) => ({ file, ...this.#lookahead.head(file) }));
    // A file that has only markers would otherwise end a run before its nodes have started.
    const isEarly = ({ hasTime, us }: Line): boolean =>
      this.#phase === "announced" &&
      hasTime &&
      heads.some((other) => other.marker === null && other.us <= us);
    const marked = heads.filter((head) => head.marker !== null && !isEarly(head));
    const first = marked.find(({ marker }) => marker!.does !== "begin") ?? marked[0];
    if (first === undefined) return null;
    const text = JSON.stringify(first.marker);
    const copies = marked.filter((head) => head !== first && JSON.stringify(head.marker) === text);
    return { does: "pass marker", file: first.file, copies: copies.map(({ file }) => file) };
  }

  /** Releases the files whose nodes are about to start. Returns null if they are no new cluster. */
  #startNodes(held: readonly File[]): MergeStep<File> | null {
    const starting = held.filter((file) => this.#lookahead.head(file).marker === null);
    for (const file of starting) this.#release(file);
    // One node that restarts after the other files have ended is no new cluster.
    if (starting.length === 1 && this.#phase === "running") return null;
    this.#phase = "running";
    for (const { nodes } of this.#files.values()) nodes.clear();
    return { does: "begin cluster" };
  }
}

/**
 * Returns true if a file's nodes keep running after a word such as "ok". If the file waited there,
 * the other files would be checked without the rest of its run.
 */
function continuesAfterResult(upcoming: Iterable<Line>): boolean {
  for (const line of upcoming) {
    if (line.marker?.does === "result") continue;
    if (line.marker !== null) return false;
    const event = line.events.find(({ raft }) => raft !== "map");
    if (event !== undefined) return event["raft"] !== "start";
  }
  return false;
}

function readTermAndVote({ term, vote }: JsonObject): TermAndVote {
  return { term: integerOf(term) ?? 0, vote: nodeNameOf(vote) };
}
