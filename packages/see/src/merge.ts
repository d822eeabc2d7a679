/**
 * Merges the lines of several sources, usually one per node, into one sequence. Lines are ordered
 * by timestamp, corrected by causality: a message is never received before it was sent. That
 * sequence is only one of those that the files allow, so each line also gets a vector clock.
 * `RunBoundaries` decides when the sources pass from one run to the next.
 */
import { dropOldest } from "@raftarium/observer";
import { clockOffsets, type LinkTimestamp } from "./clock-skew.ts";
import { splitLine, type JsonObject } from "./events.ts";
import { nodeNameOf, parseMicroseconds } from "./fields.ts";
import { parseTimestamp } from "./libraries/timestamp.ts";
import { readEtcdLine } from "./libraries/etcd-log.ts";
import { LIBRARY_LINE_LENGTH_MAX } from "./libraries/library-logs.ts";
import { isAddress } from "./membership.ts";
import { formatValues } from "./rpc/in-flight.ts";
import { parseMessage } from "./rpc/messages.ts";
import { RunBoundaries, type Line } from "./runs/run-boundaries.ts";
import type { InputPosition } from "./skips.ts";
import type { ProgramVocabulary } from "./vocabulary.ts";

export interface MergedLine extends Pick<InputPosition, "past"> {
  readonly line: string;
  readonly source: number;
  /** Line number within the source, starting at 1. */
  readonly number: number;
  /** Offset to add to the source's timestamps. */
  readonly shiftUs: number;
  /** For a line of text without a timestamp: the time of the event that it introduces, if any. */
  readonly eventUs?: number;
}

interface BufferedLine extends Line {
  readonly line: string;
  readonly number: number;
  /** The lines of text that were printed with this line's event, before it. */
  readonly introduction: readonly BufferedLine[];
  /** The links on which the source sends from this line on. */
  laterLinks?: ReadonlySet<string>;
  /** Parsed when the line is next in its source, because earlier lines may define its names. */
  messages?: readonly LineMessage[];
}

interface LineMessage extends LinkTimestamp {
  readonly sender: string;
  readonly receiver: string;
}

/** The identical messages from one node to another. */
interface Link {
  /** The vector clock of the first copy. A receiver may have got any copy. */
  readonly past: readonly number[];
  inFlightCount: number;
}

interface Source {
  readonly waiting: BufferedLine[];
  /** Number of lines at the start of `waiting` that were already emitted. */
  from: number;
  count: number;
  lastUs: number;
  shiftUs: number;
  isOver: boolean;
  past: readonly number[];
}

const LINKS_MAX = 100_000;
const NAMES_MAX = 10_000;
/** Number of lines buffered from each source, to estimate clock skew and to recognize a new cluster. */
const LOOKAHEAD_LINES = 5000;
const INTRODUCTION_LINES_MAX = 100;
/** A handler prints these events at its end, so the text before them is its own. */
const RESULT_KINDS: ReadonlySet<unknown> = new Set(["state", "send", "applied"]);

export class LineMerger {
  readonly #onLine: (merged: MergedLine) => void;
  readonly #sources: readonly Source[];
  readonly #boundaries: RunBoundaries<Source>;
  readonly #vocabulary: ProgramVocabulary;
  readonly #links = new Map<string, Link>();
  /** Nodes that have printed a `send` event. */
  readonly #senders = new Set<string>();
  /** Nodes that have sent to an address of no known node, so that their sends cannot be matched. */
  readonly #unmatchedSenders = new Set<string>();
  /** The nodes that have printed an event, by name and by address. */
  readonly #nodes = new Map<string, string>();
  #nowUs = -Infinity;

  constructor(count: number, vocabulary: ProgramVocabulary, onLine: (merged: MergedLine) => void) {
    this.#vocabulary = vocabulary;
    const past = Array.from({ length: count }, () => 0);
    this.#onLine = onLine;
    const blank = { from: 0, count: 0, lastUs: 0, shiftUs: 0, isOver: false, past };
    this.#sources = Array.from({ length: count }, () => ({ ...blank, waiting: [] }));
    this.#boundaries = new RunBoundaries(this.#sources, vocabulary, {
      head: headOf,
      upcoming: upcomingLines,
      awaits: (receiver, sender) => this.#awaits(receiver, sender),
    });
  }

  /** Returns the index of the source to read next, or null if all sources have ended. */
  wants(): number | null {
    const at = this.#sources.findIndex(lacksLines);
    const any = at === -1 ? this.#sources.findIndex(({ isOver }) => !isOver) : at;
    return any === -1 ? null : any;
  }

  /** Returns a source with operations of clients that cannot be assigned to runs, or null. */
  findUnassignedCalls(): number | null {
    const at = this.#sources.findIndex((source) => this.#boundaries.hasUnassignedCalls(source));
    return at === -1 ? null : at;
  }

  add(at: number, line: string): void {
    const source = this.#sources[at];
    if (source === undefined || source.isOver) return;
    source.count += 1;
    const { events: own, rest } = splitLine(line);
    const events =
      own.length > 0 ? own : (readEtcdLine(line.slice(0, LIBRARY_LINE_LENGTH_MAX)) ?? []);
    for (const event of own) this.#learnNames(this.#vocabulary.event(event));
    const printedUs = parseMicroseconds(own[0]?.["us"]) ?? tracedUs(line) ?? parseTimestamp(line);
    source.lastUs = printedUs ?? source.lastUs;
    const { waiting, count: number, lastUs: us } = source;
    const marker = this.#boundaries.read(source, events, rest);
    const introduction = RESULT_KINDS.has(own[0]?.["raft"]) ? removeLastText(source) : [];
    waiting.push({ line, number, us, hasTime: printedUs !== null, events, marker, introduction });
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
    if (raft === "send") this.#senders.add(name);
    if (raft === "start") this.#nodes.set(nodeNameOf(address) ?? name, name);
  }

  /** Returns the name of the node that a name or an address refers to. */
  #resolve(value: unknown): string {
    const name = nodeNameOf(value) ?? "";
    return this.#nodes.get(name) ?? name;
  }

  #parseMessages({ us, events }: BufferedLine): readonly LineMessage[] {
    return events.flatMap((event) => {
      const { raft, node, to, from, message: printed } = this.#vocabulary.event(event);
      const isSent = raft === "send";
      const message = isSent || raft === "got" ? parseMessage(printed, this.#vocabulary) : null;
      if (message === null || "reason" in message) return [];
      const sender = this.#resolve(isSent ? node : from);
      const receiver = this.#resolve(isSent ? to : node);
      return {
        link: `${sender}>${receiver} ${formatValues(message)}`,
        isSent,
        us,
        sender,
        receiver,
      };
    });
  }

  #nextMessages(source: Source): readonly LineMessage[] {
    return (headOf(source).messages ??= this.#parseMessages(headOf(source)));
  }

  #drain(): void {
    while (!this.#sources.some(lacksLines)) {
      const sources = this.#sources.filter((source) => !isEmpty(source));
      if (sources.length === 0) return;
      const step = this.#boundaries.nextStep(sources);
      if (step.does === "merge") this.#emitEarliest(step.files);
      else if (step.does === "pass marker") this.#emitMarker(step.file, step.copies);
      else this.#beginCluster();
    }
  }

  #emitEarliest(ready: readonly Source[]): void {
    const delays = ready.map((source) => this.#delayOf(source));
    const next = ready
      .filter((_, at) => delays[at] === Math.min(...delays))
      .reduce((first, other) => (atUs(other) < atUs(first) ? other : first));
    // Adjust the source's clock offset in two cases: its clock is behind the merged time, or its
    // clock is ahead but causality requires its line to come first.
    const isForced = ready.some((other) => atUs(other) < atUs(next));
    if (this.#nowUs !== -Infinity && (isForced || atUs(next) < this.#nowUs)) {
      next.shiftUs = this.#nowUs - headOf(next).us;
    }
    this.#emit(next);
  }

  #awaits(receiver: Source, sender: Source): boolean {
    const head = headOf(sender);
    return this.#nextMessages(receiver).some(({ link, isSent }) => {
      if (isSent || this.#links.has(link)) return false;
      const sent = (): LineMessage[] => this.#sampleMessages(sender).filter((each) => each.isSent);
      return (head.laterLinks ??= new Set(sent().map((each) => each.link))).has(link);
    });
  }

  #sampleMessages(source: Source): LineMessage[] {
    const lines = this.#boundaries.takeCluster(upcomingLines(source));
    return lines.flatMap((line) => this.#parseMessages(line));
  }

  /** Emits one marker for all sources that have it. */
  #emitMarker(source: Source, copies: readonly Source[]): void {
    for (const copy of copies) {
      const { marker, events } = headOf(copy);
      if (events.every(({ raft }) => raft === "run")) copy.from += 1;
      else if (marker!.does === "begin") removeMarker(copy);
    }
    this.#emit(source);
  }

  #beginCluster(): void {
    this.#nowUs = -Infinity;
    this.#links.clear();
    const shifts = clockOffsets(this.#sources.map((source) => this.#sampleMessages(source)));
    for (const [at, source] of this.#sources.entries()) source.shiftUs = shifts[at] ?? 0;
  }

  /**
   * Ranks how much a source's next line should wait: 2 if it receives a message that has not been
   * sent yet, 1 if all copies so far have arrived, so that it may be a duplicate, and otherwise 0.
   */
  #delayOf(source: Source): number {
    return this.#nextMessages(source).reduce((delay, { link, isSent, sender }) => {
      if (isSent || !this.#senders.has(sender) || this.#unmatchedSenders.has(sender)) return delay;
      const count = this.#links.get(link)?.inFlightCount;
      return Math.max(delay, count === undefined ? 2 : Number(count === 0));
    }, 0);
  }

  #emit(source: Source): void {
    const head = headOf(source);
    const { line, number, us } = head;
    const { shiftUs } = source;
    const at = this.#sources.indexOf(source);
    for (const text of head.introduction) {
      const position = { source: at, number: text.number, past: source.past };
      this.#onLine({ ...position, line: text.line, shiftUs, eventUs: us + shiftUs });
    }
    this.#boundaries.take(source, head);
    source.past = source.past.with(at, number);
    for (const message of this.#nextMessages(source)) this.#trackMessage(message, source);
    this.#nowUs = Math.max(this.#nowUs, us + source.shiftUs);
    source.from += 1;
    if (source.from > 1000) {
      source.waiting.splice(0, source.from);
      source.from = 0;
    }
    this.#onLine({ line, source: at, number, shiftUs, past: source.past });
  }

  #trackMessage({ link: key, isSent, sender, receiver }: LineMessage, source: Source): void {
    const link = this.#links.get(key);
    if (isSent) {
      this.#senders.add(sender);
      if (isAddress(receiver) && !this.#nodes.has(receiver)) this.#unmatchedSenders.add(sender);
      if (link === undefined) this.#links.set(key, { past: source.past, inFlightCount: 1 });
      else link.inFlightCount += 1;
      dropOldest(this.#links, LINKS_MAX);
    } else if (link !== undefined) {
      link.inFlightCount = Math.max(0, link.inFlightCount - 1);
      source.past = source.past.map((line, at) => Math.max(line, link.past[at]!));
    }
  }
}

function bufferedCount({ waiting, from }: Source): number {
  return waiting.length - from;
}

function lacksLines(source: Source): boolean {
  return !source.isOver && bufferedCount(source) < LOOKAHEAD_LINES;
}

/** Yields the same lines however the source was divided into chunks. */
function* upcomingLines({ waiting, from }: Source): Generator<BufferedLine> {
  const end = Math.min(waiting.length, from + LOOKAHEAD_LINES - INTRODUCTION_LINES_MAX);
  for (let at = from; at < end; at += 1) yield waiting[at]!;
}

/** Keeps only the events of the next line, if a test's name precedes them, as cargo and pytest print it. */
function removeMarker(source: Source): void {
  const head = headOf(source);
  const name = splitLine(head.line).rest.trimEnd();
  if (name === "" || !head.line.startsWith(name)) return;
  source.waiting[source.from] = { ...head, line: head.line.slice(name.length), marker: null };
}

/** Removes the last lines that have only text, and returns them. */
function removeLastText({ waiting, from }: Source): BufferedLine[] {
  const last = waiting.findLastIndex(
    ({ hasTime, events, marker }, at) =>
      hasTime ||
      events.length > 0 ||
      marker !== null ||
      at < waiting.length - INTRODUCTION_LINES_MAX,
  );
  return waiting.splice(Math.max(from, last + 1));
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
