/** Converts the timestamps in a remote node's observations to the local clock. */
import type { Observation, ObservationBody, TimerView } from "@raftarium/observer";
import type { NodeClock } from "./node-clock.ts";

/**
 * Returns the observation with local timestamps. `clockOf` returns undefined for a node whose clock
 * is unknown.
 */
export function toLocalTime(
  observation: Observation,
  clockOf: (nodeId: number) => NodeClock | undefined,
): Observation {
  const nodeClock = clockOf(observation.nodeId);
  if (nodeClock === undefined) return observation;
  const { body, timeUs: remoteUs } = observation;
  if (!("sentAtUs" in body)) {
    return {
      ...observation,
      timeUs: nodeClock.toLocal(remoteUs),
      body: convertBody(body, nodeClock),
    };
  }
  const sentAtUs = clockOf(body.id.source)?.toLocal(body.sentAtUs);
  if (sentAtUs !== undefined) nodeClock.notBefore(remoteUs, sentAtUs);
  const timeUs = nodeClock.toLocal(remoteUs);
  const stamped = { ...body, sentAtUs: Math.min(sentAtUs ?? timeUs, timeUs) };
  if (stamped.kind !== "message-arriving" || stamped.dueAtUs === 0) {
    return { ...observation, timeUs, body: stamped };
  }
  return {
    ...observation,
    timeUs,
    body: { ...stamped, dueAtUs: nodeClock.toLocal(stamped.dueAtUs) },
  };
}

interface TimedFields {
  readonly timer?: TimerView | null;
  readonly waitingSinceUs?: number;
}

function convertBody(body: ObservationBody, clock: NodeClock): ObservationBody {
  if (body.kind === "node-view") return { ...body, view: convertFields(body.view, clock) };
  return "timer" in body || "waitingSinceUs" in body ? convertFields(body, clock) : body;
}

function convertFields<Body extends TimedFields>(body: Body, clock: NodeClock): Body {
  const { timer, waitingSinceUs } = body;
  return {
    ...body,
    ...(timer && { timer: { ...timer, atUs: clock.toLocal(timer.atUs) } }),
    ...(waitingSinceUs !== undefined && { waitingSinceUs: clock.toLocal(waitingSinceUs) }),
  };
}
