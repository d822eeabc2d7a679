/**
 * Estimates when a node was down. A killed process prints no `stop` event, but its next start proves
 * that it has ended. The estimate is only for display, and no check relies on it.
 */
import type { Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import type { Downtime } from "../run.ts";

interface Activity {
  readonly incarnation: number;
  isStopped: boolean;
  /** The term that the node leads, or Infinity if it is not a leader. */
  leaderTerm: Term;
  /** The time from which the node counts as down if it prints nothing more. */
  downFromUs: number;
}

export class DowntimeTracker {
  readonly downtimes: Downtime[] = [];
  readonly #nodes = new Map<NodeId, Activity>();
  /** Unless heartbeats are printed, an idle node is as silent as a killed one. */
  #printsHeartbeats = false;

  take({ nodeId, incarnation, timeUs, body }: Observation): void {
    // Another node's event can cause these observations.
    if (body.kind === "configuration-changed" || body.kind === "invariant-violated") return;
    let node = this.#nodes.get(nodeId);
    if (node?.incarnation !== incarnation) {
      if (node?.isStopped === false && node.downFromUs < timeUs) {
        const fromUs = node.downFromUs;
        this.downtimes.push({ nodeId, incarnation: node.incarnation, fromUs, toUs: timeUs });
      }
      node = { incarnation, isStopped: false, leaderTerm: Infinity, downFromUs: Infinity };
      this.#nodes.set(nodeId, node);
    }
    if (body.kind === "message-received")
      this.#printsHeartbeats ||= body.message.kind === "heartbeat";
    node.downFromUs = this.#printsHeartbeats ? timeUs + 1 : Infinity;
    if (body.kind === "health-changed") node.isStopped = body.health !== "running";
    if (body.kind !== "role-changed" && body.kind !== "node-view") return;
    const { role, term } = body.kind === "node-view" ? body.view : body;
    node.leaderTerm = role === "leader" ? term : Infinity;
    for (const other of this.#nodes.values()) {
      if (other.leaderTerm < term) other.downFromUs = Math.min(other.downFromUs, timeUs);
    }
  }
}
