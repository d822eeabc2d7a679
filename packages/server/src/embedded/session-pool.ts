/**
 * The client sessions through which an embedded node proposes. A session caches a limited number of
 * results, so many concurrent proposals need several sessions.
 */
import { SESSION_LIMITS, type SessionPosition } from "@raftarium/node";

/** The cluster keeps a limited number of sessions for all of its clients. */
const SESSIONS_MAX = 16;

interface Session {
  readonly id: number;
  /** All proposals up to this sequence number have ended. */
  endedThrough: number;
  /** For each later proposal, whether it has ended. */
  readonly ended: boolean[];
}

/** A proposal's place in a session. All of its attempts use the same one. */
export interface Slot extends SessionPosition {
  readonly owner: Session;
}

export class SessionPool {
  #sessions: Session[] = [];

  get isFull(): boolean {
    return this.#sessions.length >= SESSIONS_MAX;
  }

  add(id: number): void {
    this.#sessions.push({ id, endedThrough: 0, ended: [] });
  }

  /** Forgets a session that the cluster has evicted. */
  remove({ owner }: Slot): void {
    this.#sessions = this.#sessions.filter((session) => session !== owner);
  }

  /** Returns null if no session has room for another result. */
  take(): Slot | null {
    const owner = this.#sessions.find(hasRoom);
    if (owner === undefined) return null;
    const { id, endedThrough, ended } = owner;
    const sequence = endedThrough + ended.push(false);
    return { owner, session: id, sequence, answeredThrough: endedThrough };
  }

  /** Ends a proposal. Once a later one is applied, a delayed attempt of this one has no effect. */
  release({ owner, sequence }: Slot): void {
    owner.ended[sequence - owner.endedThrough - 1] = true;
    for (; owner.ended[0] === true; owner.endedThrough += 1) owner.ended.shift();
  }
}

function hasRoom({ ended }: Session): boolean {
  return ended.length < SESSION_LIMITS.answersPerSessionMax;
}
