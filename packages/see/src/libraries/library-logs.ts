/** Converts the log lines of well-known Raft libraries into events. */
import type { JsonObject } from "../events.ts";
import { parseTimestamp } from "./timestamp.ts";
import { readEtcdLine } from "./etcd-log.ts";
import { HashicorpLogParser } from "./hashicorp-log.ts";
import type { EtcdTraceParser } from "./etcd-trace.ts";

export interface LibraryLine {
  readonly events: readonly JsonObject[];
  /** True if the line should also be shown as ordinary output. */
  readonly isHumanReadable: boolean;
}

const SECOND_US = 1_000_000;
const LINE_US = 1000;
/**
 * No library's log line about elections exceeds this length. The limit bounds the matching cost.
 */
export const LIBRARY_LINE_LENGTH_MAX = 4000;

/** Marks an event as derived from a library's log, which omits much of what the rules need. */
function markAsInferred(event: JsonObject): JsonObject {
  return { ...event, library: true };
}

/** Parses the library log lines of one source, which may be the log file of a single node. */
export class LibraryLogParser {
  readonly #hashicorp = new HashicorpLogParser();
  readonly #traced: EtcdTraceParser;
  #second = 0;
  #linesInSecond = 0;

  /**
   * @param traced the etcd trace parser. All sources share it, because a follower's entries are
   *   inferred from the output of its peers.
   */
  constructor(traced: EtcdTraceParser) {
    this.#traced = traced;
  }

  /** Returns the events in a line, or null if no supported library wrote it. */
  read(line: string): LibraryLine | null {
    const traced = this.#traced.read(line);
    if (traced !== null) return { events: traced.map(markAsInferred), isHumanReadable: false };
    if (line.length > LIBRARY_LINE_LENGTH_MAX) return null;
    const events = (readEtcdLine(line) ?? this.#hashicorp.read(line))?.map(markAsInferred) ?? null;
    if (events === null) return null;
    const us = this.#timeOf(line);
    return {
      events: us === null ? events : events.map((event) => ({ us, ...event })),
      isHumanReadable: true,
    };
  }

  /**
   * Returns a line's timestamp. If timestamps have only whole seconds, each further line in the
   * same second gets one more millisecond.
   */
  #timeOf(line: string): number | null {
    const us = parseTimestamp(line);
    if (us === null || us % SECOND_US !== 0) return us;
    this.#linesInSecond = us === this.#second ? this.#linesInSecond + 1 : 0;
    this.#second = us;
    return us + Math.min(this.#linesInSecond * LINE_US, SECOND_US - 1);
  }
}
