/**
 * Finds the lines of one file at which another run may begin: a test's marker, the first event after it,
 * and the start of a node that has none of its earlier state. A merge waits there for the other files,
 * because their clocks cannot tell which run a line belongs to.
 */
import type { JsonObject } from "../events.ts";
import { integerOf, nodeNameOf } from "../fields.ts";
import { NODES_MAX } from "../node-names.ts";
import type { ProgramVocabulary } from "../vocabulary.ts";
import { isBlank, type TermAndVote } from "./run-separation.ts";
import { markerOfRunEvent, parseTestMarker, type TestMarker } from "./test-markers.ts";

interface Line {
  readonly events: readonly JsonObject[];
  readonly marker: TestMarker | null;
}

export class RunBoundaries {
  /** True from the announcement of a run until the files begin its cluster together. */
  isAnnounced = true;
  hasMarkers = false;
  #hasNodes = false;
  #hasUnlabeledCalls = false;
  readonly #vocabulary: ProgramVocabulary;
  /** The last state of each node of the current cluster. */
  readonly #states = new Map<string | null, TermAndVote>();

  constructor(vocabulary: ProgramVocabulary) {
    this.#vocabulary = vocabulary;
  }

  /** False for a file that shows no boundaries, so that only its timestamps can place its lines. */
  get isDivisible(): boolean {
    return this.hasMarkers || this.#hasNodes;
  }

  /** True if the file has operations of clients, and does not say to which run they belong. */
  get hasUnassignedCalls(): boolean {
    return this.#hasUnlabeledCalls && !this.isDivisible;
  }

  /** Returns the marker in a line. Must be called for each line as it is read. */
  read(events: readonly JsonObject[], rest: string): TestMarker | null {
    let marker = rest === "" ? null : parseTestMarker(rest);
    // A node may print a word such as "ok" for its own reasons.
    if (marker?.does === "result" && !this.hasMarkers) marker = null;
    for (const event of events) {
      const { raft, run } = event;
      if (raft === "run") marker = markerOfRunEvent(event);
      this.#hasNodes ||= raft === "start" || raft === "state";
      this.#hasUnlabeledCalls ||= raft === "call" && run === undefined;
    }
    this.hasMarkers ||= marker !== null;
    return marker;
  }

  /** Must be called for each line as it is merged. */
  take({ events }: Line): void {
    for (const event of events) {
      if (event["raft"] !== "state" || this.#states.size > NODES_MAX) continue;
      const state = this.#vocabulary.event(event);
      this.#states.set(nodeNameOf(state["node"]), readTermAndVote(state));
    }
  }

  beginCluster(): void {
    this.isAnnounced = false;
    this.#states.clear();
  }

  /** @param upcoming the file's lines from `line` on */
  isBoundary(line: Line, upcoming: () => Iterable<Line>): boolean {
    if (line.marker?.does === "result") return !continuesAfterResult(upcoming());
    if (line.marker !== null) return true;
    if (this.isAnnounced && this.isDivisible) return line.events.some(({ raft }) => raft !== "map");
    const start = line.events.find(({ raft }) => raft === "start");
    const name = start && nodeNameOf(this.#vocabulary.event(start)["node"]);
    const old = name === undefined ? undefined : this.#states.get(name);
    if (old === undefined) return false;
    for (const { events } of upcoming()) {
      const state = events
        .map((event) => this.#vocabulary.event(event))
        .find(({ raft, node }) => raft === "state" && nodeNameOf(node) === name);
      if (state !== undefined) return isBlank(readTermAndVote(state), old, state);
    }
    return false;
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
