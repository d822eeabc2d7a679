/**
 * A model of the sessions (thesis, section 6.3), run over the committed log: what becomes of each
 * numbered command, and which sessions are dropped. It is a second opinion, so it shares no code
 * with what it judges.
 */
import type { SessionPosition } from "@raftarium/node";
import type { NodeSettings } from "../base/swarm-settings.ts";

export type SessionModelLimits = Pick<NodeSettings, "sessionsMax" | "answersPerSessionMax">;

/** `new`: it is carried out. `answered`: it was before, and the answer is still known. */
export type Verdict = "new" | "answered" | "forgotten" | "expired";

interface Session {
  readonly id: number;
  /** Commands up to here are not answered any more. */
  through: number;
  /** Numbers whose answers are known. */
  answered: readonly number[];
}

export class SessionModel {
  readonly #limits: SessionModelLimits;
  /** The session that was used last comes last. */
  #sessions: readonly Session[] = [];

  constructor(limits: SessionModelLimits) {
    this.#limits = limits;
  }

  /** The entry at `index` opens a session, and that is its id. */
  open(index: number): void {
    const opened = { id: index, through: 0, answered: [] };
    this.#sessions = [...this.#sessions, opened].slice(-this.#limits.sessionsMax);
  }

  /** A numbered command is committed. */
  take({ session: id, sequence, answeredThrough }: SessionPosition): Verdict {
    const session = this.#sessions.find((one) => one.id === id);
    if (session === undefined) return "expired";
    this.#sessions = [...this.#sessions.filter((one) => one !== session), session];
    forget(session, Math.min(answeredThrough, sequence - 1));
    if (session.answered.includes(sequence)) return "answered";
    if (sequence <= session.through) return "forgotten";
    session.answered = [...session.answered, sequence];
    while (session.answered.length > this.#limits.answersPerSessionMax) {
      forget(session, Math.min(...session.answered));
    }
    return "new";
  }
}

function forget(session: Session, through: number): void {
  session.through = Math.max(session.through, through);
  session.answered = session.answered.filter((sequence) => sequence > session.through);
}
