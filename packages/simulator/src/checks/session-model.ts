/**
 * A reference model of client sessions (thesis, section 6.3). It applies the committed log to
 * predict deduplication and session eviction, and shares no code with the implementation.
 */
import type { SessionPosition } from "@raftarium/node";
import type { NodeSettings } from "../base/swarm-settings.ts";

export type SessionModelLimits = Pick<NodeSettings, "sessionsMax" | "answersPerSessionMax">;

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
  /** Sequence numbers whose responses are cached. */
  cached: readonly number[];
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
    const opened = { id: index, discardedThrough: 0, cached: [] };
    this.#sessions = [...this.#sessions, opened].slice(-this.#limits.sessionsMax);
  }

  close(id: number): void {
    this.#sessions = this.#sessions.filter((one) => one.id !== id);
  }

  /** Applies a committed command that belongs to a session. */
  apply({ session: id, sequence, answeredThrough }: SessionPosition): SessionVerdict {
    const session = this.#sessions.find((one) => one.id === id);
    if (session === undefined) return "expired";
    this.#sessions = [...this.#sessions.filter((one) => one !== session), session];
    discardResponses(session, Math.min(answeredThrough, sequence - 1));
    if (session.cached.includes(sequence)) return "answered";
    if (sequence <= session.discardedThrough) return "forgotten";
    session.cached = [...session.cached, sequence];
    while (session.cached.length > this.#limits.answersPerSessionMax) {
      discardResponses(session, Math.min(...session.cached));
    }
    return "new";
  }
}

function discardResponses(session: Session, discardedThrough: number): void {
  session.discardedThrough = Math.max(session.discardedThrough, discardedThrough);
  session.cached = session.cached.filter((sequence) => sequence > session.discardedThrough);
}
