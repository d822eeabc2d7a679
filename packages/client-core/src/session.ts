/** The headers that place a write in a session. */
import type { SessionPosition } from "@raftarium/node";
import { SequenceWindow } from "./session-pool.ts";
import { ANSWERED_HEADER, SEQUENCE_HEADER, SESSION_HEADER } from "@raftarium/protocol/headers";
import type { HeaderMap } from "@raftarium/protocol/rpc";

type Position = Omit<SessionPosition, "session"> & { readonly session: number | bigint };

export function sessionHeadersOf({ session, sequence, answeredThrough }: Position): HeaderMap {
  return {
    [SESSION_HEADER]: String(session),
    [SEQUENCE_HEADER]: String(sequence),
    [ANSWERED_HEADER]: String(answeredThrough),
  };
}

/**
 * Assigns sequence numbers to the writes of a session. All attempts of a write use the same
 * headers.
 */
export class WriteNumbers {
  readonly #window = new SequenceWindow();

  /**
   * Returns the headers for the next write. Call `ended` once the write has completed or has been
   * abandoned.
   */
  next(session: bigint): {
    readonly headers: Readonly<Record<string, string>>;
    readonly ended: () => void;
  } {
    const sequence = this.#window.begin();
    return {
      headers: sessionHeadersOf({
        session,
        sequence,
        answeredThrough: this.#window.answeredThrough,
      }),
      ended: () => this.#window.end(sequence),
    };
  }
}
