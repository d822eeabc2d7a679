/** Nobody prints that a message was lost. Of a run that is over it is known: it never came. */
import { messageKey, type Observation, type ObservationBody } from "@raftarium/observer";

type Sent = Observation & { readonly body: Extract<ObservationBody, { kind: "message-sent" }> };

/** A message that was sent so much earlier than the run ended may have been under way. */
const UNDER_WAY_US = 500_000;
const FLIGHT_US = 1000;

function isSent(observation: Observation): observation is Sent {
  return observation.body.kind === "message-sent";
}

/** How long half of them took at most. */
function usualFlight(observations: readonly Observation[]): number {
  const took = observations
    .flatMap(({ timeUs, body }) =>
      body.kind === "message-received" ? [timeUs - body.sentAtUs] : [],
    )
    .toSorted((a, b) => a - b);
  return took[took.length >> 1] ?? FLIGHT_US;
}

/** The same, in order, and with each message's loss at the moment at which it should have come. */
export function withLosses(observations: readonly Observation[]): readonly Observation[] {
  const arrived = new Set(
    observations.flatMap(({ body }) =>
      body.kind === "message-received" || body.kind === "message-dropped"
        ? [messageKey(body.id)]
        : [],
    ),
  );
  const flightUs = usualFlight(observations);
  const endUs = observations.at(-1)?.timeUs ?? 0;
  const losses = observations
    .filter(isSent)
    .filter(
      ({ timeUs, body }) => timeUs + UNDER_WAY_US < endUs && !arrived.has(messageKey(body.id)),
    )
    .map(({ timeUs, body: { id, target, message } }): Observation => {
      const lost = { id, target, message, sentAtUs: timeUs, reason: "loss" } as const;
      const stamp = { nodeId: target, incarnation: 0, sequence: 0, timeUs: timeUs + flightUs };
      return { ...stamp, body: { kind: "message-dropped", ...lost } };
    });
  // Both are in order; of the same moment what was printed comes first.
  return [...observations, ...losses].toSorted((a, b) => a.timeUs - b.timeUs);
}
