/**
 * Merges the lines of several sources, usually one per node, into one sequence. Lines are ordered
 * by timestamp, corrected by causality: a message is never received before it was sent.
 */
import { dropOldest } from "@raftarium/observer";
import { clockOffsets, type LinkTimestamp } from "./clock-skew.ts";
import { isJsonObject, splitLine, type JsonObject } from "./events.ts";
import { byNormalizedName, integerOf, nodeNameOf } from "./fields.ts";
import { parseTimestamp } from "./libraries/timestamp.ts";
import { readEtcdLine } from "./libraries/etcd-log.ts";
import { LIBRARY_LINE_LENGTH_MAX } from "./libraries/library-logs.ts";
import { isAddress } from "./membership.ts";

export interface MergedLine {
  readonly line: string;
  readonly source: number;
  /** Line number within the source, starting at 1. */
  readonly number: number;
  /** Offset to add to the source's timestamps. */
  readonly shiftUs: number;
}

interface BufferedLine {
  readonly line: string;
  readonly number: number;
  readonly us: number;
  readonly events: readonly JsonObject[];
}

interface Source {
  readonly waiting: BufferedLine[];
  /** Number of lines at the start of `waiting` that were already emitted. */
  from: number;
  count: number;
  lastUs: number;
  shiftUs: number;
  isOver: boolean;
}

const LINKS_MAX = 100_000;
const NAMES_MAX = 10_000;
/** Number of lines buffered from each source to estimate clock skew before merging starts. */
const SKEW_SAMPLE_LINES = 5000;

export class LineMerger {
  readonly #onLine: (merged: MergedLine) => void;
  readonly #sources: readonly Source[];
  /** Number of messages in flight, by link key. */
  readonly #inFlight = new Map<string, number>();
  /** Nodes that have printed a `send` event. */
  readonly #senders = new Set<string>();
  /** Nodes that have sent to an address of no known node, so that their sends cannot be matched. */
  readonly #unmatchedSenders = new Set<string>();
  /** The nodes that have printed an event, by name and by address. */
  readonly #nodes = new Map<string, string>();
  #nowUs = -Infinity;
  /** False while lines are still being buffered to estimate clock skew. */
  #isMerging = false;

  constructor(count: number, onLine: (merged: MergedLine) => void) {
    this.#onLine = onLine;
    const blank = { from: 0, count: 0, lastUs: 0, shiftUs: 0, isOver: false };
    this.#sources = Array.from({ length: count }, () => ({ ...blank, waiting: [] }));
  }

  /** Returns the index of the source to read next, or null if all sources have ended. */
  wants(): number | null {
    const needed = this.#isMerging ? 1 : SKEW_SAMPLE_LINES;
    const at = this.#sources.findIndex(
      (source) => !source.isOver && bufferedCount(source) < needed,
    );
    const any = at === -1 ? this.#sources.findIndex(({ isOver }) => !isOver) : at;
    return any === -1 ? null : any;
  }

  add(at: number, line: string): void {
    const source = this.#sources[at];
    if (source === undefined || source.isOver) return;
    source.count += 1;
    const own = splitLine(line).events;
    const events =
      own.length > 0 ? own : (readEtcdLine(line.slice(0, LIBRARY_LINE_LENGTH_MAX)) ?? []);
    for (const event of own) this.#learnNames(event);
    const printedUs = integerOf(own[0]?.["us"]) ?? tracedUs(line) ?? parseTimestamp(line);
    source.lastUs = printedUs ?? source.lastUs;
    source.waiting.push({ line, number: source.count, us: source.lastUs, events });
    this.#drain();
  }

  end(at: number): void {
    const source = this.#sources[at];
    if (source !== undefined) source.isOver = true;
    this.#drain();
  }

  #learnNames({ raft, node, address }: JsonObject): void {
    const name = nodeNameOf(node);
    if (name === null || this.#nodes.size >= NAMES_MAX) return;
    this.#nodes.set(name, name);
    if (raft === "start") this.#nodes.set(nodeNameOf(address) ?? name, name);
  }

  /** Returns the name of the node that a name or an address refers to. */
  #resolve(value: unknown): string {
    const name = nodeNameOf(value) ?? "";
    return this.#nodes.get(name) ?? name;
  }

  /** Returns a key for the sender, receiver and term of a message, such as "a>b 3". */
  #linkOf({ raft, node, to, from, message }: JsonObject): string | null {
    if (!isJsonObject(message) || (raft !== "send" && raft !== "got")) return null;
    const [source, target] = raft === "send" ? [node, to] : [from, node];
    const term = integerOf(byNormalizedName(message).get("term")) ?? 0;
    return `${this.#resolve(source)}>${this.#resolve(target)} ${term}`;
  }

  #linkTimestampsOf({ us, events }: BufferedLine): readonly LinkTimestamp[] {
    return events.flatMap((event) => {
      const link = this.#linkOf(event);
      return link === null ? [] : [{ link, isSent: event["raft"] === "send", us }];
    });
  }

  #drain(): void {
    if (!this.#isMerging) {
      if (
        this.#sources.some((source) => !source.isOver && bufferedCount(source) < SKEW_SAMPLE_LINES)
      )
        return;
      this.#isMerging = true;
      const shifts = clockOffsets(
        this.#sources.map(({ waiting }) => waiting.flatMap((line) => this.#linkTimestampsOf(line))),
      );
      for (const [at, source] of this.#sources.entries()) source.shiftUs = shifts[at] ?? 0;
    }
    while (this.#sources.every((source) => source.isOver || !isEmpty(source))) {
      const ready = this.#sources.filter((source) => !isEmpty(source));
      if (ready.length === 0) return;
      const unblocked = ready.filter((source) => !this.#isTooEarly(headOf(source)));
      const next = (unblocked.length > 0 ? unblocked : ready).reduce((first, other) =>
        atUs(other) < atUs(first) ? other : first,
      );
      // Adjust the source's clock offset in two cases: its clock is behind the merged time, or its
      // clock is ahead but causality requires its line to come first.
      const isForced = ready.some((other) => atUs(other) < atUs(next));
      if (this.#nowUs !== -Infinity && (isForced || atUs(next) < this.#nowUs)) {
        next.shiftUs = this.#nowUs - headOf(next).us;
      }
      this.#emit(next);
    }
  }

  #isTooEarly({ events }: BufferedLine): boolean {
    return events.some((event) => {
      const link = event["raft"] === "got" ? this.#linkOf(event) : null;
      const from = this.#resolve(event["from"]);
      const isPrinted =
        link !== null && this.#senders.has(from) && !this.#unmatchedSenders.has(from);
      return isPrinted && (this.#inFlight.get(link) ?? 0) === 0;
    });
  }

  #emit(source: Source): void {
    const { line, number, us, events } = headOf(source);
    for (const event of events) this.#trackMessage(event);
    this.#nowUs = Math.max(this.#nowUs, us + source.shiftUs);
    source.from += 1;
    if (source.from > 1000) {
      source.waiting.splice(0, source.from);
      source.from = 0;
    }
    const at = this.#sources.indexOf(source);
    this.#onLine({ line, source: at, number, shiftUs: source.shiftUs });
  }

  #trackMessage(event: JsonObject): void {
    const link = this.#linkOf(event);
    if (link === null) return;
    const isSent = event["raft"] === "send";
    const [node, to] = [this.#resolve(event["node"]), this.#resolve(event["to"])];
    if (isSent) this.#senders.add(node);
    if (isSent && isAddress(to) && !this.#nodes.has(to)) this.#unmatchedSenders.add(node);
    const open = (this.#inFlight.get(link) ?? 0) + (isSent ? 1 : -1);
    if (open > 0) this.#inFlight.set(link, open);
    else this.#inFlight.delete(link);
    dropOldest(this.#inFlight, LINKS_MAX);
  }
}

function bufferedCount({ waiting, from }: Source): number {
  return waiting.length - from;
}

function isEmpty(source: Source): boolean {
  return bufferedCount(source) === 0;
}

function headOf({ waiting, from }: Source): BufferedLine {
  return waiting[from]!;
}

function atUs(source: Source): number {
  return headOf(source).us + source.shiftUs;
}

function tracedUs(line: string): number | null {
  if (!line.startsWith('{"event"')) return null;
  const [, seconds] = /"ts":(\d+\.?\d*)/.exec(line) ?? [];
  return seconds === undefined ? null : Math.round(Number(seconds) * 1_000_000);
}
