/**
 * A reference model of client sessions (thesis, section 6.3). It applies the committed log to
 * predict deduplication and session eviction, and shares no code with the implementation.
 */
import type { SessionPosition } from "@raftarium/node";
import type { NodeSettings } from "@raftarium/sim-environment/base/swarm-settings";

export type SessionModelLimits = Pick<
  NodeSettings,
  "sessionsMax" | "answersPerSessionMax" | "sessionBytes"
>;

/** The bytes that each cached response counts in addition to its own. */
const OVERHEAD_BYTES = 32;

/**
 * The outcome of a command in a session:
 * - `new`: the command is applied.
 * - `answered`: the command is a duplicate whose response is cached.
 * - `forgotten`: the response for this sequence number was discarded.
 * - `expired`: the session does not exist.
 */
export type SessionVerdict = "new" | "answered" | "forgotten" | "expired";

interface Session {
  readonly id: number;
  /** Responses up to this sequence number have been discarded. */
  discardedThrough: number;
  /** The size of each cached response by sequence number, or null if it was too large. */
  readonly cached: Map<number, number | null>;
}

export class SessionModel {
  readonly #limits: SessionModelLimits;
  /** Sessions in LRU order, with the most recently used last. */
  #sessions: readonly Session[] = [];

  constructor(limits: SessionModelLimits) {
    this.#limits = limits;
  }

  /** Opens a session whose ID is the log index of its opening entry. */
  open(index: number): void {
    const opened = { id: index, discardedThrough: 0, cached: new Map() };
    this.#sessions = [...this.#sessions, opened];
    this.#evict();
  }

  close(id: number): void {
    this.#sessions = this.#sessions.filter((one) => one.id !== id);
  }

  /** Applies a committed command of a session. `execute` returns the size of a new command's response. */
  apply(
    { session: id, sequence, answeredThrough }: SessionPosition,
    execute: () => number,
  ): SessionVerdict {
    const session = this.#sessions.find((one) => one.id === id);
    if (session === undefined) return "expired";
    this.#sessions = [...this.#sessions.filter((one) => one !== session), session];
    discardResponses(session, Math.min(answeredThrough, sequence - 1));
    if (session.cached.has(sequence))
      return session.cached.get(sequence) === null ? "forgotten" : "answered";
    if (sequence <= session.discardedThrough) return "forgotten";
    const { answersPerSessionMax, sessionBytes } = this.#limits;
    const [bytes, bytesMax] = [execute(), sessionBytes?.bytesPerSessionMax ?? Infinity];
    session.cached.set(sequence, OVERHEAD_BYTES + bytes > bytesMax ? null : bytes);
    while (session.cached.size > answersPerSessionMax || cachedBytesOf([session]) > bytesMax) {
      discardResponses(session, Math.min(...session.cached.keys()));
    }
    this.#evict();
    return "new";
  }

  #evict(): void {
    const { sessionsMax, sessionBytes } = this.#limits;
    this.#sessions = this.#sessions.slice(-sessionsMax);
    if (!sessionBytes) return;
    while (this.#sessions.length > 1 && cachedBytesOf(this.#sessions) > sessionBytes.bytesMax) {
      this.#sessions = this.#sessions.slice(1);
    }
  }
}

function cachedBytesOf(sessions: readonly Session[]): number {
  const sizes = sessions.flatMap(({ cached }) => [...cached.values()]);
  return sizes.reduce<number>((sum, bytes) => sum + OVERHEAD_BYTES + (bytes ?? 0), 0);
}

function discardResponses(session: Session, discardedThrough: number): void {
  session.discardedThrough = Math.max(session.discardedThrough, discardedThrough);
  for (const sequence of session.cached.keys()) {
    if (sequence <= session.discardedThrough) session.cached.delete(sequence);
  }
}
