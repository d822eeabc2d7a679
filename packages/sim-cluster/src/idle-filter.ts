/**
 * Omits the middle of each idle period of a replay, in which the nodes only exchange heartbeats.
 * Sending, folding and compressing those would take many times as long as simulating them.
 */
import type { ClusterView, Observation } from "@raftarium/observer";

/** At least this much virtual time is kept at each end of an idle period. */
const KEPT_US = 3_000_000;
/** A slower heartbeat is kept, because it may still be in flight when an omission ends. */
const FLIGHT_US_MAX = 1_000_000;

const isRequest = ({ body }: Observation): boolean =>
  body.kind === "message-sent" && !body.message.reply;

/** Lost heartbeats explain an election, and the view lists those that wait for a paused node. */
function needsHeartbeats({ links, nodes }: ClusterView): boolean {
  const isLossy = [...links.values()].some(({ cut, dropRate }) => cut || dropRate > 0);
  return isLossy || nodes.some(({ health }) => health === "paused");
}

export class IdleFilter {
  readonly #emit: (observation: Observation) => void;
  readonly #getView: () => ClusterView;
  /** The end of the part that is kept at the start of the current idle period. */
  #keptUntilUs = KEPT_US;
  #lastHeartbeatUs = 0;
  /** The latest observations of the idle period, which are emitted if it ends soon enough. */
  readonly #held: Observation[] = [];
  /** The last omitted reset of each node's timer in the current idle period. */
  readonly #resets = new Map<number, Observation>();

  /** @param getView returns the view that results from the observations emitted so far. */
  constructor(emit: (observation: Observation) => void, getView: () => ClusterView) {
    this.#emit = emit;
    this.#getView = getView;
  }

  take(observation: Observation): void {
    const { timeUs } = observation;
    if (!this.#isRoutine(observation)) this.endIdlePeriod(timeUs);
    if (timeUs < this.#keptUntilUs) return this.#emit(observation);
    this.#held.push(observation);
    if (timeUs - this.#held[0]!.timeUs < 2 * KEPT_US) return;
    const count = this.#held.findIndex((held) => held.timeUs >= timeUs - KEPT_US);
    const older = this.#held.splice(0, count);
    // A leader reports the omission, so replies are not omitted without any request.
    if (older.some(isRequest) && !needsHeartbeats(this.#getView())) this.#omit(older);
    else this.#release(older);
  }

  /** Emits the held observations, and begins a new idle period at `nowUs`. */
  endIdlePeriod(nowUs: number): void {
    this.#keptUntilUs = nowUs + KEPT_US;
    if (this.#held.length > 0) this.#release(this.#held.splice(0));
  }

  /** Returns true for a heartbeat, its reply, and the timer reset that it causes. */
  #isRoutine({ timeUs, body }: Observation): boolean {
    if (body.kind === "timer-changed") return timeUs === this.#lastHeartbeatUs;
    if (!("id" in body && "message" in body) || body.message.kind !== "heartbeat") return false;
    this.#lastHeartbeatUs = timeUs;
    if (body.kind === "message-sent") return true;
    const endUs = body.kind === "message-arriving" ? body.dueAtUs : timeUs;
    return endUs - body.sentAtUs <= FLIGHT_US_MAX;
  }

  #omit(observations: readonly Observation[]): void {
    const { timeUs } = observations[0]!;
    for (const reset of observations) {
      if (reset.body.kind !== "timer-changed") continue;
      // A timer whose resets are omitted would appear to run out, so it is hidden in the meantime.
      if (!this.#resets.has(reset.nodeId))
        this.#emit({ ...reset, timeUs, body: { kind: "timer-changed", timer: null } });
      this.#resets.set(reset.nodeId, reset);
    }
    for (const sent of Map.groupBy(observations.filter(isRequest), ({ nodeId }) => nodeId).values())
      this.#emit({ ...sent[0]!, timeUs, body: { kind: "heartbeats-omitted", count: sent.length } });
  }

  /** Emits observations, after restoring the timers that an omission before them has hidden. */
  #release(observations: readonly Observation[]): void {
    const { timeUs } = observations[0]!;
    for (const reset of this.#resets.values()) this.#emit({ ...reset, timeUs });
    this.#resets.clear();
    for (const observation of observations) this.#emit(observation);
  }
}
