import { summarize, type BodyOf } from "@raftarium/observer";
import type { Envelope } from "./ports.ts";

/** Returns the fields that all observations of one in-flight message share. */
export function flightOf(envelope: Envelope): Omit<BodyOf<"message-received">, "kind"> {
  const { source, incarnation, sequence, target, sentAtUs, message } = envelope;
  return {
    id: { source, incarnation, sequence },
    target,
    sentAtUs,
    message: summarize(message),
  };
}
