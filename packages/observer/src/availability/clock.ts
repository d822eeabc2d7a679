/** Follows the passage of cluster time through a stream of observations. */
import type { NodeId } from "@raftarium/raft";
import type { Observation } from "../observation.ts";
import type { ClusterView } from "../view.ts";
import type { AvailabilityChange } from "./events.ts";

/** The clock is recorded again once a simulation is this far from where its speed would put it. */
const CLOCK_DRIFT_US_MAX = 100;

const readRate = ({ frozen, speed }: Pick<ClusterView, "frozen" | "speed">): number =>
  frozen ? 0 : speed;

export class ClockFollower {
  #rate: number;
  /** The last recorded reading of the clock. Only a simulation has virtual time. */
  #reading: Pick<Observation, "timeUs" | "virtualUs"> | null = null;
  /** The time left on each node's timer, from its first report during the current freeze. */
  readonly #heldTimers = new Map<NodeId, number | null>();

  constructor(start: ClusterView) {
    this.#rate = readRate(start);
    for (const { nodeId, timerLeftUs } of start.frozen ? start.nodes : [])
      if (timerLeftUs !== undefined) this.#heldTimers.set(nodeId, timerLeftUs);
  }

  /** Returns a new reading of the clock, or null if the last one predicts the observation's time. */
  read(observation: Observation): AvailabilityChange | null {
    const { virtualUs, body } = observation;
    const rate = body.kind === "speed-changed" ? readRate(body) : this.#rate;
    if (rate === this.#rate && this.#predicts(observation)) return null;
    this.#rate = rate;
    this.#reading = observation;
    if (rate > 0) this.#heldTimers.clear();
    return { kind: "clock", rate, ...(virtualUs !== undefined && { virtualUs }) };
  }

  /** Returns true if a manual step has advanced real nodes, by a time that no observation reports. */
  detectStep({ nodeId, virtualUs, body }: Observation): boolean {
    if (this.#rate > 0 || virtualUs !== undefined) return false;
    const heldUs = this.#heldTimers.get(nodeId);
    if (body.kind === "timer-held") this.#heldTimers.set(nodeId, body.leftUs);
    if (heldUs === undefined) return false;
    return body.kind === "timer-held" ? body.leftUs !== heldUs : body.kind === "message-received";
  }

  #predicts({ timeUs, virtualUs }: Observation): boolean {
    const last = this.#reading;
    if (last === null) return false;
    if (virtualUs === undefined) return true;
    if (last.virtualUs === undefined) return false;
    const expectedUs = last.virtualUs + (timeUs - last.timeUs) * this.#rate;
    return Math.abs(virtualUs - expectedUs) <= CLOCK_DRIFT_US_MAX;
  }
}
