/**
 * Samples message observations under load and reports how many were omitted, as a real node does.
 * This keeps the web UI from having to render thousands of messages per second.
 */
import type { Observation, ObservationBody } from "@raftarium/observer";

/** Number of observations per window above which sampling starts. */
const CROWD = 250;
/** Approximate number of message observations to keep per window while sampling. */
const SHOWN = 120;
/** While fast-forwarding, one in this many messages is kept. */
const SKIMMED = 64;

interface LeftOut {
  readonly last: Observation;
  readonly count: number;
  readonly bytes: number;
}

export class Thinning {
  /** Number of observations in the current window, including omitted ones. */
  #seen = 0;
  /** Only messages whose sequence number is a multiple of the stride are kept. */
  #stride = 1;
  /** Totals of omitted messages, by node ID. */
  readonly #leftOut = new Map<number, LeftOut>();
  readonly #sequences = new Map<string, number>();

  /** True while sampling is active, in which case monotonic counters may be batched too. */
  get isCrowded(): boolean {
    return this.#stride > 1;
  }

  /** Enables or disables the coarse sampling that is used while fast-forwarding. */
  skim(on: boolean): void {
    this.#stride = on ? SKIMMED : 1;
  }

  /** Returns the renumbered observation, or null if it is omitted. */
  take(observation: Observation): Observation | null {
    this.#seen += 1;
    const { body } = observation;
    if (!this.isCrowded || !isOfOneMessage(body) || body.id.sequence % this.#stride === 0) {
      return this.#numbered(observation);
    }
    // Count each omitted message once, at its sender.
    if (body.kind === "message-sent") {
      const { count = 0, bytes = 0 } = this.#leftOut.get(observation.nodeId) ?? {};
      const sum = { last: observation, count: count + 1, bytes: bytes + body.message.bytes };
      this.#leftOut.set(observation.nodeId, sum);
    }
    return null;
  }

  /**
   * Resets the count when normal playback starts, so that fast-forwarding does not trigger
   * sampling.
   */
  begin(): void {
    this.#seen = 0;
  }

  /**
   * Ends a window, updates the stride, and returns summaries of the omitted messages.
   *
   * @param windows the elapsed time in windows, so that a late call does not overestimate the rate.
   */
  turn(windows: number): Observation[] {
    const seen = this.#seen / windows;
    const isCrowd = seen > (this.isCrowded ? CROWD / 2 : CROWD);
    this.#stride = isCrowd ? strideFor(seen) : 1;
    this.#seen = 0;
    return this.leftOut();
  }

  /** Returns and clears the summaries of omitted messages. */
  leftOut(): Observation[] {
    const kept = [...this.#leftOut.values()].map(({ last, count, bytes }) =>
      this.#numbered({ ...last, body: { kind: "messages-omitted", count, bytes } }),
    );
    this.#leftOut.clear();
    return kept;
  }

  /** Renumbers an observation, so that omitted observations do not look like lost ones. */
  #numbered(observation: Observation): Observation {
    const { nodeId, incarnation, sequence } = observation;
    if (sequence === 0) return observation;
    const key = `${nodeId}.${incarnation}`;
    const next = (this.#sequences.get(key) ?? 0) + 1;
    this.#sequences.set(key, next);
    return { ...observation, sequence: next };
  }
}

/** Returns a power-of-two stride, so that a message is kept or omitted consistently everywhere. */
function strideFor(seen: number): number {
  let stride = 2;
  while (seen > SHOWN * stride) stride *= 2;
  return stride;
}

function isOfOneMessage(
  body: ObservationBody,
): body is Extract<ObservationBody, { readonly message: unknown }> {
  return (
    body.kind === "message-sent" ||
    body.kind === "message-arriving" ||
    body.kind === "message-received"
  );
}
