/**
 * Deduplicates the commands of a session: the first copy is applied, and later copies get the
 * cached response.
 */
import type { ApplyContext } from "../apply-context.ts";
import type { Applied, StateMachine } from "../ports.ts";
import type { Steps } from "../steps.ts";
import type { SessionPosition } from "./commands.ts";
import type { CacheLookup, SessionTable } from "./table.ts";

/** A result that comes from the session layer instead of the state machine. */
export type SessionNotice =
  | { readonly session: "opened"; readonly id: number }
  | { readonly session: "closed" }
  /**
   * The session does not exist, so the command was not applied now. An earlier attempt may have
   * been applied.
   */
  | { readonly session: "expired" }
  /**
   * The command was not applied now. It may have been applied earlier, but its response is no
   * longer cached.
   */
  | { readonly session: "forgotten" }
  | { readonly session: "malformed" };

export interface ResultCodec<Result> {
  /**
   * Encodes a result for the cache. May return null if it exceeds `bytesMax`, since it would not be
   * cached anyway.
   */
  encode(result: Result, bytesMax: number): Uint8Array | null;
  decode(bytes: Uint8Array): Result;
}

export function isSessionNotice(result: unknown): result is SessionNotice {
  return typeof result === "object" && result !== null && "session" in result;
}

type OwnedPosition = SessionPosition & { readonly owner: string };

const NO_CHANGES: Applied<never>["changes"] = [];

export function sessionNoticeResult(result: SessionNotice): Applied<SessionNotice> {
  return { result, changes: NO_CHANGES };
}

/**
 * Creates the deduplicator. `tableOf` returns the current session table, which is replaced when a
 * snapshot is restored.
 */
export function createDeduplicator<Result>(
  machine: Pick<StateMachine<Result>, "apply">,
  codec: ResultCodec<Result>,
  bytesPerSessionMax: number,
  tableOf: () => SessionTable,
) {
  const lookUp = (position: OwnedPosition): CacheLookup => {
    const { session, sequence, answeredThrough, owner } = position;
    return tableOf().lookUp(session, sequence, answeredThrough, owner);
  };

  const cache = (
    { session, sequence }: SessionPosition,
    applied: Applied<Result>,
  ): Applied<Result> => {
    tableOf().cacheResponse(session, sequence, codec.encode(applied.result, bytesPerSessionMax));
    return applied;
  };

  const duplicateResult = (
    cached: Exclude<CacheLookup, { kind: "new" }>,
  ): Applied<Result | SessionNotice> => ({
    result: cached.kind === "answered" ? codec.decode(cached.response) : { session: cached.kind },
    changes: NO_CHANGES,
    isSkipped: true,
  });

  return {
    apply(
      position: OwnedPosition,
      command: Uint8Array,
      index: number,
      context?: ApplyContext,
    ): Applied<Result | SessionNotice> {
      const cached = lookUp(position);
      if (cached.kind !== "new") return duplicateResult(cached);
      return cache(position, machine.apply(command, index, context));
    },
    *applyInSteps(
      position: OwnedPosition,
      steps: Steps<Applied<Result>>,
    ): Steps<Applied<Result | SessionNotice>> {
      const cached = lookUp(position);
      return cached.kind === "new" ? cache(position, yield* steps) : duplicateResult(cached);
    },
  };
}
