/**
 * A breadth-first search that visits, exactly once, every state that a few real Raft cores can
 * reach within the bounds. A state is a short array of integers: the ids of the node states and of
 * the history, the event counters, and the messages in flight.
 */
import type { Violation } from "@raftarium/checker";
import type { SearchBounds, CountedEvent } from "./bounds.ts";
import { FingerprintSet, murmurFinalize } from "./fingerprint.ts";
import { EventGenerator } from "./events.ts";
import type { ClusterEvent } from "./steps.ts";
import { Invariants } from "./invariants.ts";
import { incrementCounter, stateLayoutOf, type StateLayout } from "./layout.ts";
import type { NodeStates } from "./node-states.ts";
import { runSetup } from "./setup.ts";
import { HistoryTable } from "./history.ts";

export interface SearchOptions {
  readonly bounds: SearchBounds;
  readonly statesMax: number;
  /** Called periodically with the progress of the search. */
  readonly report?: (progress: SearchProgress) => void;
  /**
   * Set to false to disable symmetry reduction, which merges states that differ only in node ids.
   */
  readonly symmetry?: boolean;
}

export interface SearchProgress {
  /** The number of distinct states after symmetry reduction. */
  readonly states: number;
  /**
   * The number of distinct states that the count in `states` would amount to without symmetry
   * reduction.
   */
  readonly namedStates: number;
  /** The number of steps from the initial state to the states being expanded. */
  readonly depth: number;
  /** The number of states that are queued but not yet expanded. */
  readonly waiting: number;
}

export interface SearchResult extends SearchProgress {
  /** True if every state within the bounds was explored. */
  readonly isExhausted: boolean;
  /** The number of transitions taken, including those that led to known states. */
  readonly steps: number;
  /**
   * The number of transitions skipped because they would exceed the bound on messages in flight.
   */
  readonly stepsBeyond: number;
  /** The first violation found, or null. */
  readonly found: Counterexample | null;
}

export interface Counterexample {
  readonly violation: Violation;
  /** A shortest path from the initial state to the violation. */
  readonly path: readonly ClusterEvent[];
}

const REPORT_EVERY = 20_000;

export class Search {
  readonly #nodes: NodeStates;
  readonly #histories: HistoryTable;
  readonly #layout: StateLayout;
  readonly #events: EventGenerator;
  readonly #invariants: Invariants;
  readonly #options: SearchOptions;
  readonly #bounds: SearchBounds;
  readonly #seen = new FingerprintSet();
  /** The number of integers in each state. */
  readonly #width: number;
  #states: Int32Array<ArrayBuffer>;
  #parents = new Int32Array(1024);
  #depth = 0;
  #steps = 0;
  #stepsBeyond = 0;
  /** The state being expanded. `#next` is its successor after the latest event. */
  readonly #current: Int32Array;
  readonly #next: Int32Array;
  /**
   * For each permutation of node ids, the sum of the fingerprints of a state's components. One set
   * of sums is for `#current` and the other for `#next`.
   */
  readonly #currentSums: Sums;
  readonly #nextSums: Sums;
  /** The canonical fingerprint of `#next`: the minimum over all permutations. */
  #high = 0;
  #low = 0;
  #violation: Violation | null = null;
  readonly #permutationCount: number;
  #namedStates = 0;

  constructor(nodes: NodeStates, options: SearchOptions) {
    this.#nodes = nodes;
    this.#options = options;
    this.#bounds = options.bounds;
    const { permutations, nodeIds } = nodes.start;
    this.#permutationCount = options.symmetry === false ? 1 : permutations.length;
    this.#currentSums = sumsFor(permutations);
    this.#nextSums = sumsFor(permutations);
    this.#histories = new HistoryTable(permutations);
    this.#invariants = new Invariants(nodes, this.#histories);
    this.#layout = stateLayoutOf(nodeIds.length);
    this.#events = new EventGenerator(nodes, this.#histories, this.#layout, this.#bounds);
    this.#width = this.#layout.messages + options.bounds.inFlight;
    this.#states = new Int32Array(this.#width * 1024);
    this.#current = new Int32Array(this.#width);
    this.#next = new Int32Array(this.#width);
  }

  run(): SearchResult {
    const { statesMax, report } = this.#options;
    this.#addFirst();
    if (this.#violation !== null) return this.#result(0, []);
    let levelEnd = 1;
    for (let at = 0; at < this.#seen.size; at += 1) {
      if (at === levelEnd) {
        this.#depth += 1;
        levelEnd = this.#seen.size;
      }
      const states = this.#seen.size;
      if (states >= statesMax) return this.#result(at, null);
      if (at % REPORT_EVERY === 0 && at > 0) report?.(this.#progress(at));
      const found = this.#expand(at);
      if (found !== null) return this.#result(at, [...this.#pathTo(at), found]);
    }
    return this.#result(this.#seen.size, null);
  }

  #addFirst(): void {
    const { states, visited, violation } = runSetup(this.#nodes);
    let history = this.#histories.first();
    this.#violation = violation;
    for (const number of visited) {
      const seen = this.#histories.record(history, this.#nodes.states[number]!);
      history = seen.history;
      this.#violation ??= seen.violation;
    }
    this.#next.set(states);
    this.#next[this.#layout.history] = history;
    this.#sumUp(this.#next, this.#nextSums);
    this.#computeFingerprint();
    this.#seen.add(this.#high, this.#low);
    this.#store(-1);
  }

  #progress(at: number): SearchProgress {
    const states = this.#seen.size;
    const namedStates = this.#namedStates;
    return { states, namedStates, depth: this.#depth, waiting: states - at };
  }

  #result(at: number, path: readonly ClusterEvent[] | null): SearchResult {
    const progress = this.#progress(at);
    const isExhausted = progress.waiting === 0 && path === null;
    const steps = { steps: this.#steps, stepsBeyond: this.#stepsBeyond };
    const violation = this.#violation;
    const found = path === null || violation === null ? null : { violation, path };
    return { ...progress, isExhausted, ...steps, found };
  }

  /** Generates all successors of a state. Returns the event that violated an invariant, or null. */
  #expand(at: number): ClusterEvent | null {
    this.#load(at);
    for (const event of this.#events.of(this.#current)) {
      this.#steps += 1;
      if (!this.#applyEvent(event)) {
        if (this.#violation !== null) return event;
        this.#stepsBeyond += 1;
        continue;
      }
      if (!this.#seen.add(this.#high, this.#low)) continue;
      this.#store(at);
      this.#violation = this.#check();
      if (this.#violation !== null) return event;
    }
    return null;
  }

  #load(at: number): void {
    const start = at * this.#width;
    this.#current.set(this.#states.subarray(start, start + this.#width));
    this.#sumUp(this.#current, this.#currentSums);
  }

  #sumUp(state: Int32Array, [highs, lows]: readonly [Int32Array, Int32Array]): void {
    highs.fill(0);
    lows.fill(0);
    for (let position = 0; position < this.#layout.history; position += 1) {
      this.#nodes.stateFingerprints.addTo(highs, lows, state[position]!, 1);
    }
    this.#histories.fingerprints.addTo(highs, lows, state[this.#layout.history]!, 1);
    for (let position = 0; position < state[this.#layout.messageCount]!; position += 1) {
      this.#nodes.messageFingerprints.addTo(
        highs,
        lows,
        state[this.#layout.messages + position]!,
        1,
      );
    }
  }

  // --- successor states -------------------------------------------------------------------

  /**
   * Computes `#next` by applying an event to `#current`. Returns false if the result exceeds the
   * bounds, or if it violates an invariant, which is then stored in `#violation`.
   */
  #applyEvent(event: ClusterEvent): boolean {
    this.#violation = null;
    this.#next.set(this.#current);
    for (const side of [0, 1] as const) this.#nextSums[side].set(this.#currentSums[side]);
    if (event.kind === "drop") {
      this.#removeMessage(event.message);
      this.#count("drops");
    } else if (!this.#applyStep(event)) {
      return false;
    }
    this.#computeFingerprint();
    return true;
  }

  #applyStep({ position, step, keep, lost }: ClusterEvent & { readonly kind: "step" }): boolean {
    if (step.kind === "deliver") {
      if (keep) this.#count("duplicates");
      else this.#removeMessage(step.message);
    } else if (step.kind === "request") this.#count("requests");
    else if (step.kind === "time-out") this.#count("timeouts");
    else if (step.kind === "read") this.#count("reads");
    else if (step.kind === "heartbeat") this.#count("heartbeats");
    else if (step.kind === "crash") this.#count("crashes");
    else if (step.kind === "change") this.#count("changes");
    else if (step.kind === "transfer") this.#count("transfers");
    else if (step.kind === "snapshot") this.#count("snapshots");
    else if (step.kind === "tick") this.#count("ticks");
    if (lost.length > 0) this.#count("overflows");
    const before = this.#current[position]!;
    const { to, sent, violation } = this.#nodes.transition(before, step);
    if (violation !== null) {
      this.#violation = violation;
      return false;
    }
    const [highs, lows] = this.#nextSums;
    if (to !== before) {
      this.#next[position] = to;
      this.#nodes.stateFingerprints.addTo(highs, lows, before, -1);
      this.#nodes.stateFingerprints.addTo(highs, lows, to, 1);
      if (!this.#updateHistory(to)) return false;
    }
    for (const [at, message] of sent.entries()) {
      if (lost.includes(at)) this.#count("drops");
      else if (!this.#addMessage(message)) return false;
    }
    return this.#events.countInFlight(this.#next) <= this.#bounds.inFlight;
  }

  #updateHistory(node: number): boolean {
    const before = this.#current[this.#layout.history]!;
    const seen = this.#histories.record(before, this.#nodes.states[node]!);
    this.#violation = seen.violation;
    if (seen.violation !== null) return false;
    if (seen.history === before) return true;
    const [highs, lows] = this.#nextSums;
    this.#next[this.#layout.history] = seen.history;
    this.#histories.fingerprints.addTo(highs, lows, before, -1);
    this.#histories.fingerprints.addTo(highs, lows, seen.history, 1);
    return true;
  }

  /**
   * Increments an event's counter. Events without a bound are not counted, so that their counts do
   * not make otherwise equal states differ.
   */
  #count(name: CountedEvent): void {
    if (this.#bounds[name] === Number.POSITIVE_INFINITY) return;
    incrementCounter(this.#layout, this.#next, name);
  }

  #removeMessage(message: number): void {
    const next = this.#next;
    const last = next[this.#layout.messageCount]! - 1;
    let position = 0;
    while (next[this.#layout.messages + position] !== message) position += 1;
    for (; position < last; position += 1)
      next[this.#layout.messages + position] = next[this.#layout.messages + position + 1]!;
    next[this.#layout.messages + last] = 0;
    next[this.#layout.messageCount] = last;
    this.#nodes.messageFingerprints.addTo(...this.#nextSums, message, -1);
  }

  /**
   * Inserts a message into `#next`, keeping the messages sorted by number. Returns false if too
   * many are in flight.
   */
  #addMessage(message: number): boolean {
    const next = this.#next;
    const count = next[this.#layout.messageCount]!;
    if (count === this.#bounds.inFlight) return false;
    let position = count;
    while (position > 0 && next[this.#layout.messages + position - 1]! > message) {
      next[this.#layout.messages + position] = next[this.#layout.messages + position - 1]!;
      position -= 1;
    }
    next[this.#layout.messages + position] = message;
    next[this.#layout.messageCount] = count + 1;
    this.#nodes.messageFingerprints.addTo(...this.#nextSums, message, 1);
    return true;
  }

  #computeFingerprint(): void {
    const [highs, lows] = this.#nextSums;
    const { counters: position } = this.#layout;
    const counters = this.#next[position]! ^ murmurFinalize(this.#next[position + 1]!);
    for (let at = 0; at < this.#permutationCount; at += 1) {
      const high = murmurFinalize(highs[at]! ^ Math.imul(counters, 0x9e3779b1));
      const low = murmurFinalize(lows[at]! + Math.imul(counters, 0x85ebca77));
      if (at > 0 && (high > this.#high || (high === this.#high && low >= this.#low))) continue;
      this.#high = high;
      this.#low = low;
    }
  }

  /**
   * Returns the number of distinct states obtained by permuting the node ids of `#next`, including
   * itself.
   */
  #orbitSize(): number {
    const [highs, lows] = this.#nextSums;
    let count = 0;
    for (let at = 0; at < this.#permutationCount; at += 1) {
      let before = 0;
      while (highs[before] !== highs[at] || lows[before] !== lows[at]) before += 1;
      if (before === at) count += 1;
    }
    return count;
  }

  #check(): Violation | null {
    const { nodeIds } = this.#nodes.start;
    const states = nodeIds.map((_, position) => this.#nodes.states[this.#next[position]!]!);
    return this.#invariants.violation(states, this.#next[this.#layout.history]!);
  }

  // --- path reconstruction ----------------------------------------------------------------

  /** Stores `#next`, the most recently discovered state, with a link to its parent. */
  #store(parent: number): void {
    const number = this.#seen.size - 1;
    this.#namedStates += this.#orbitSize();
    if (number === this.#parents.length) {
      this.#parents = grown(this.#parents);
      this.#states = grown(this.#states);
    }
    this.#states.set(this.#next, number * this.#width);
    this.#parents[number] = parent;
  }

  /**
   * Reconstructs the path to a state by finding, for each parent, the event that leads to its
   * child.
   */
  #pathTo(at: number): ClusterEvent[] {
    const path: ClusterEvent[] = [];
    const violation = this.#violation;
    for (let child = at; child > 0; child = this.#parents[child]!) {
      this.#load(this.#parents[child]!);
      const step = this.#events.of(this.#current).find((event) => {
        return this.#applyEvent(event) && this.#seen.numberOf(this.#high, this.#low) === child;
      });
      path.unshift(step!);
    }
    this.#violation = violation;
    return path;
  }
}

type Sums = readonly [highs: Int32Array, lows: Int32Array];

function sumsFor({ length }: readonly unknown[]): Sums {
  return [new Int32Array(length), new Int32Array(length)];
}

function grown(old: Int32Array): Int32Array<ArrayBuffer> {
  const bigger = new Int32Array(old.length * 2);
  bigger.set(old);
  return bigger;
}
