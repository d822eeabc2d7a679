/**
 * Infers message losses, which programs do not print. In a finished run, a message that never
 * arrived was lost.
 */
import { messageKey, type Observation, type ObservationBody } from "@raftarium/observer";

type Sent = Observation & { readonly body: Extract<ObservationBody, { kind: "message-sent" }> };

/**
 * A message sent within this time of the run's end may still have been in flight and is not counted
 * as lost.
 */
const IN_FLIGHT_GRACE_US = 500_000;
const DEFAULT_LATENCY_US = 1000;

function isSent(observation: Observation): observation is Sent {
  return observation.body.kind === "message-sent";
}

/** Returns the median message latency. */
function medianLatencyUs(observations: readonly Observation[]): number {
  const latencies = observations
    .flatMap(({ timeUs, body }) =>
      body.kind === "message-received" ? [timeUs - body.sentAtUs] : [],
    )
    .toSorted((a, b) => a - b);
  return latencies[latencies.length >> 1] ?? DEFAULT_LATENCY_US;
}

/**
 * Returns the observations in time order, with a drop inserted at the expected arrival time of each
 * lost message.
 */
export function withDroppedMessages(observations: readonly Observation[]): readonly Observation[] {
  const arrived = new Set(
    observations.flatMap(({ body }) =>
      body.kind === "message-received" || body.kind === "message-dropped"
        ? [messageKey(body.id)]
        : [],
    ),
  );
  const flightUs = medianLatencyUs(observations);
  const endUs = observations.at(-1)?.timeUs ?? 0;
  const losses = observations
    .filter(isSent)
    .filter(
      ({ timeUs, body }) =>
        timeUs + IN_FLIGHT_GRACE_US < endUs && !arrived.has(messageKey(body.id)),
    )
    .map(({ timeUs, body: { id, target, message } }): Observation => {
      const lost = { id, target, message, sentAtUs: timeUs, reason: "loss" } as const;
      const stamp = { nodeId: target, incarnation: 0, sequence: 0, timeUs: timeUs + flightUs };
      return { ...stamp, body: { kind: "message-dropped", ...lost } };
    });
  // The sort is stable, so printed observations precede inferred losses with the same timestamp.
  return [...observations, ...losses].toSorted((a, b) => a.timeUs - b.timeUs);
}
