/**
 * A breadth-first search over all states that a few real cores can reach within the bounds. Each
 * state is visited once. A state is a short array of integers: the numbers of the node states and
 * of the history, the event counters, and the messages in flight.
 */
import type { Violation } from "@raftarium/checker";
import type { Bounds, Rationed } from "./bounds.ts";
import { FingerprintSet, mixed } from "./fingerprint.ts";
import { Happenings } from "./happenings.ts";
import type { Happening } from "./steps.ts";
import { Invariants } from "./invariants.ts";
import { countOne, layoutOf } from "./layout.ts";
import type { Layout } from "./layout.ts";
import type { Nodes } from "./nodes.ts";
import { play } from "./opening.ts";
import { Pasts } from "./past.ts";

export interface SearchOptions {
  readonly bounds: Bounds;
  readonly statesMax: number;
  /** Called periodically with the progress of the search. */
  readonly report?: (progress: Progress) => void;
  /**
   * Set to false to disable symmetry reduction, which merges states that differ only in node ids.
   */
  readonly symmetry?: boolean;
}

export interface Progress {
  /** The number of distinct states after symmetry reduction. */
  readonly states: number;
  /** The number of distinct states that `states` represents without symmetry reduction. */
  readonly namedStates: number;
  /** The number of steps from the initial state to the states being expanded. */
  readonly depth: number;
  /** The number of states that are queued but not yet expanded. */
  readonly waiting: number;
}

export interface SearchResult extends Progress {
  /** True if every state within the bounds was explored. */
  readonly isExhausted: boolean;
  /** The number of transitions taken, including those that led to known states. */
  readonly steps: number;
  /**
   * The number of transitions skipped because they would exceed the bound on messages in flight.
   */
  readonly stepsBeyond: number;
  /** The first violation found, or null. */
  readonly found: Found | null;
}

export interface Found {
  readonly violation: Violation;
  /** A shortest path from the initial state to the violation. */
  readonly path: readonly Happening[];
}

const REPORT_EVERY = 20_000;

export class Search {
  readonly #nodes: Nodes;
  readonly #pasts: Pasts;
  readonly #layout: Layout;
  readonly #happenings: Happenings;
  readonly #invariants: Invariants;
  readonly #options: SearchOptions;
  readonly #bounds: Bounds;
  readonly #seen = new FingerprintSet();
  /** The number of integers in each state. */
  readonly #width: number;
  #states: Int32Array<ArrayBuffer>;
  #parents = new Int32Array(1024);
  #depth = 0;
  #steps = 0;
  #stepsBeyond = 0;
  /** The state being expanded. `#next` is its successor after the latest event. */
  readonly #now: Int32Array;
  readonly #next: Int32Array;
  /**
   * The sums of the fingerprints of the parts of `#current` and `#next`, for each permutation of
   * node ids.
   */
  readonly #nowSums: Sums;
  readonly #nextSums: Sums;
  /** The canonical fingerprint of `#next`: the minimum over all permutations. */
  #high = 0;
  #low = 0;
  #broken: Violation | null = null;
  readonly #permutationCount: number;
  #namedStates = 0;

  constructor(nodes: Nodes, options: SearchOptions) {
    this.#nodes = nodes;
    this.#options = options;
    this.#bounds = options.bounds;
    const { permutations, nodeIds } = nodes.start;
    this.#permutationCount = options.symmetry === false ? 1 : permutations.length;
    this.#nowSums = sumsFor(permutations);
    this.#nextSums = sumsFor(permutations);
    this.#pasts = new Pasts(permutations);
    this.#invariants = new Invariants(nodes, this.#pasts);
    this.#layout = layoutOf(nodeIds.length);
    this.#happenings = new Happenings(nodes, this.#pasts, this.#layout, this.#bounds);
    this.#width = this.#layout.messages + options.bounds.inFlight;
    this.#states = new Int32Array(this.#width * 1024);
    this.#now = new Int32Array(this.#width);
    this.#next = new Int32Array(this.#width);
  }

  run(): SearchResult {
    const { statesMax, report } = this.#options;
    this.#addFirst();
    if (this.#broken !== null) return this.#result(0, []);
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
    const { states, visited, broken } = play(this.#nodes);
    let past = this.#pasts.first();
    this.#broken = broken;
    for (const number of visited) {
      const seen = this.#pasts.see(past, this.#nodes.states[number]!);
      past = seen.past;
      this.#broken ??= seen.broken;
    }
    this.#next.set(states);
    this.#next[this.#layout.past] = past;
    this.#sumUp(this.#next, this.#nextSums);
    this.#takeFingerprint();
    this.#seen.add(this.#high, this.#low);
    this.#keep(-1);
  }

  #progress(at: number): Progress {
    const states = this.#seen.size;
    const namedStates = this.#namedStates;
    return { states, namedStates, depth: this.#depth, waiting: states - at };
  }

  #result(at: number, path: readonly Happening[] | null): SearchResult {
    const progress = this.#progress(at);
    const isExhausted = progress.waiting === 0 && path === null;
    const steps = { steps: this.#steps, stepsBeyond: this.#stepsBeyond };
    const violation = this.#broken;
    const found = path === null || violation === null ? null : { violation, path };
    return { ...progress, isExhausted, ...steps, found };
  }

  /** Generates all successors of a state. Returns the event that violated an invariant, or null. */
  #expand(at: number): Happening | null {
    this.#load(at);
    for (const happening of this.#happenings.of(this.#now)) {
      this.#steps += 1;
      if (!this.#take(happening)) {
        if (this.#broken !== null) return happening;
        this.#stepsBeyond += 1;
        continue;
      }
      if (!this.#seen.add(this.#high, this.#low)) continue;
      this.#keep(at);
      this.#broken = this.#check();
      if (this.#broken !== null) return happening;
    }
    return null;
  }

  #load(at: number): void {
    const start = at * this.#width;
    this.#now.set(this.#states.subarray(start, start + this.#width));
    this.#sumUp(this.#now, this.#nowSums);
  }

  #sumUp(state: Int32Array, [highs, lows]: readonly [Int32Array, Int32Array]): void {
    highs.fill(0);
    lows.fill(0);
    for (let place = 0; place < this.#layout.past; place += 1) {
      this.#nodes.stateFingerprints.addTo(highs, lows, state[place]!, 1);
    }
    this.#pasts.fingerprints.addTo(highs, lows, state[this.#layout.past]!, 1);
    for (let place = 0; place < state[this.#layout.messageCount]!; place += 1) {
      this.#nodes.messageFingerprints.addTo(highs, lows, state[this.#layout.messages + place]!, 1);
    }
  }

  // --- successor states -------------------------------------------------------------------

  /**
   * Computes `#next` by applying an event to `#current`. Returns false if the result exceeds the
   * bounds, or if it violates an invariant, which is then stored in `#violation`.
   */
  #take(happening: Happening): boolean {
    this.#broken = null;
    this.#next.set(this.#now);
    for (const side of [0, 1] as const) this.#nextSums[side].set(this.#nowSums[side]);
    if (happening.kind === "drop") {
      this.#removeMessage(happening.message);
      this.#count("drops");
    } else if (!this.#takeStep(happening)) {
      return false;
    }
    this.#takeFingerprint();
    return true;
  }

  #takeStep({ place, step, keep }: Happening & { readonly kind: "step" }): boolean {
    if (step.kind === "deliver") {
      if (keep) this.#count("duplicates");
      else this.#removeMessage(step.message);
    } else if (step.kind === "request") this.#count("requests");
    else if (step.kind === "read") this.#count("reads");
    else if (step.kind === "heartbeat") this.#count("heartbeats");
    else if (step.kind === "crash") this.#count("crashes");
    else if (step.kind === "change") this.#count("changes");
    else if (step.kind === "transfer") this.#count("transfers");
    else if (step.kind === "tick") this.#count("ticks");
    const before = this.#now[place]!;
    const { to, sent, broken } = this.#nodes.transition(before, step);
    if (broken !== null) {
      this.#broken = broken;
      return false;
    }
    const [highs, lows] = this.#nextSums;
    if (to !== before) {
      this.#next[place] = to;
      this.#nodes.stateFingerprints.addTo(highs, lows, before, -1);
      this.#nodes.stateFingerprints.addTo(highs, lows, to, 1);
      if (!this.#remember(to)) return false;
    }
    for (const message of sent) if (!this.#addMessage(message)) return false;
    return this.#underWay() <= this.#bounds.inFlight;
  }

  #underWay(): number {
    let count = this.#next[this.#layout.messageCount]!;
    for (let place = 0; place < this.#layout.past; place += 1) {
      count += this.#nodes.states[this.#next[place]!]!.withheldCount;
    }
    return count;
  }

  #remember(node: number): boolean {
    const before = this.#now[this.#layout.past]!;
    const seen = this.#pasts.see(before, this.#nodes.states[node]!);
    this.#broken = seen.broken;
    if (seen.broken !== null) return false;
    if (seen.past === before) return true;
    const [highs, lows] = this.#nextSums;
    this.#next[this.#layout.past] = seen.past;
    this.#pasts.fingerprints.addTo(highs, lows, before, -1);
    this.#pasts.fingerprints.addTo(highs, lows, seen.past, 1);
    return true;
  }

  /**
   * Increments an event's counter. Unbounded events are not counted, so they do not distinguish
   * states.
   */
  #count(name: Rationed): void {
    if (this.#bounds[name] === Number.POSITIVE_INFINITY) return;
    countOne(this.#layout, this.#next, name);
  }

  #removeMessage(message: number): void {
    const next = this.#next;
    const last = next[this.#layout.messageCount]! - 1;
    let place = 0;
    while (next[this.#layout.messages + place] !== message) place += 1;
    for (; place < last; place += 1)
      next[this.#layout.messages + place] = next[this.#layout.messages + place + 1]!;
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
    let place = count;
    while (place > 0 && next[this.#layout.messages + place - 1]! > message) {
      next[this.#layout.messages + place] = next[this.#layout.messages + place - 1]!;
      place -= 1;
    }
    next[this.#layout.messages + place] = message;
    next[this.#layout.messageCount] = count + 1;
    this.#nodes.messageFingerprints.addTo(...this.#nextSums, message, 1);
    return true;
  }

  #takeFingerprint(): void {
    const [highs, lows] = this.#nextSums;
    const { counters: place } = this.#layout;
    const counters = this.#next[place]! ^ mixed(this.#next[place + 1]!);
    for (let at = 0; at < this.#permutationCount; at += 1) {
      const high = mixed(highs[at]! ^ Math.imul(counters, 0x9e3779b1));
      const low = mixed(lows[at]! + Math.imul(counters, 0x85ebca77));
      if (at > 0 && (high > this.#high || (high === this.#high && low >= this.#low))) continue;
      this.#high = high;
      this.#low = low;
    }
  }

  /**
   * Returns the number of distinct states obtained by permuting the node ids of `#next`, including
   * itself.
   */
  #namings(): number {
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
    const states = nodeIds.map((_, place) => this.#nodes.states[this.#next[place]!]!);
    return this.#invariants.broken(states, this.#next[this.#layout.past]!);
  }

  // --- path reconstruction ----------------------------------------------------------------

  /** Stores `#next`, the most recently discovered state, with a link to its parent. */
  #keep(parent: number): void {
    const number = this.#seen.size - 1;
    this.#namedStates += this.#namings();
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
  #pathTo(at: number): Happening[] {
    const path: Happening[] = [];
    const broken = this.#broken;
    for (let child = at; child > 0; child = this.#parents[child]!) {
      this.#load(this.#parents[child]!);
      const step = this.#happenings.of(this.#now).find((happening) => {
        return this.#take(happening) && this.#seen.numberOf(this.#high, this.#low) === child;
      });
      path.unshift(step!);
    }
    this.#broken = broken;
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
