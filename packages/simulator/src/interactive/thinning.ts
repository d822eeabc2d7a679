/**
 * Leaves out what nobody could follow, and says how much: as a real node does (apps/node,
 * observation-hub.ts), so that a page is never asked to draw thousands of messages a second.
 */
import type { Observation, ObservationBody } from "@raftarium/observer";

/** More observations than this in one window are a crowd. */
const CROWD = 250;
/** Of a crowd about so many observations of messages are shown in a window. */
const SHOWN = 120;
/** Of a stretch that nobody watches, one message in so many is shown. */
const SKIMMED = 64;

interface LeftOut {
  readonly last: Observation;
  readonly count: number;
  readonly bytes: number;
}

export class Thinning {
  /** In this window, left out or not. */
  #seen = 0;
  /** Messages whose number is no multiple of it are left out, from their sending to their end. */
  #stride = 1;
  /** By node. */
  readonly #leftOut = new Map<number, LeftOut>();
  readonly #sequences = new Map<string, number>();

  /** There is more than anybody could follow: numbers that only grow may be sent together. */
  get isCrowded(): boolean {
    return this.#stride > 1;
  }

  /** Nobody watches this stretch; or somebody does again. */
  skim(on: boolean): void {
    this.#stride = on ? SKIMMED : 1;
  }

  /** null: it is only counted. */
  take(observation: Observation): Observation | null {
    this.#seen += 1;
    const { body } = observation;
    if (!this.isCrowded || !isOfOneMessage(body) || body.id.sequence % this.#stride === 0) {
      return this.#numbered(observation);
    }
    // Each message counts once: where it is sent.
    if (body.kind === "message-sent") {
      const { count = 0, bytes = 0 } = this.#leftOut.get(observation.nodeId) ?? {};
      const sum = { last: observation, count: count + 1, bytes: bytes + body.message.bytes };
      this.#leftOut.set(observation.nodeId, sum);
    }
    return null;
  }

  /** From now on people follow: what came before is no crowd. */
  begin(): void {
    this.#seen = 0;
  }

  /**
   * A window is over. Gives what is to be said of those that were left out.
   *
   * @param windows how long it was, in windows: who looks late has not seen more at a time.
   */
  turn(windows: number): Observation[] {
    const seen = this.#seen / windows;
    const isCrowd = seen > (this.isCrowded ? CROWD / 2 : CROWD);
    this.#stride = isCrowd ? strideFor(seen) : 1;
    this.#seen = 0;
    return this.leftOut();
  }

  /** What is to be said of those that were left out so far. */
  leftOut(): Observation[] {
    const kept = [...this.#leftOut.values()].map(({ last, count, bytes }) =>
      this.#numbered({ ...last, body: { kind: "messages-omitted", count, bytes } }),
    );
    this.#leftOut.clear();
    return kept;
  }

  /** What was left out has no number: nothing seems to be missing. */
  #numbered(observation: Observation): Observation {
    const { nodeId, incarnation, sequence } = observation;
    if (sequence === 0) return observation;
    const key = `${nodeId}.${incarnation}`;
    const next = (this.#sequences.get(key) ?? 0) + 1;
    this.#sequences.set(key, next);
    return { ...observation, sequence: next };
  }
}

/** A power of two, so that a message is shown or left out wherever it is seen. */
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
