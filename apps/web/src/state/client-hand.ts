/**
 * Lets lessons submit requests through the client panel, so that the user sees the form filled in
 * and the response in its usual position.
 */
import type { ClientRequest } from "@raftarium/faults";
import { useEffect, useEffectEvent, type RefObject } from "react";

type Ask = (request: ClientRequest) => void;

let hand: Ask | null = null;

/** Submits a request through the client panel. Returns false if the panel is not mounted. */
export function askByHand(request: ClientRequest): boolean {
  hand?.(request);
  return hand !== null;
}

/**
 * Registers the client panel as the handler for `submitViaClientForm`.
 * @param form the form whose fields are filled in with the request.
 */
export function useHand(form: RefObject<HTMLFormElement | null>, ask: Ask): void {
  const onAsk = useEffectEvent((request: ClientRequest) => {
    for (const name of ["key", "value"] as const) {
      const field = form.current?.elements.namedItem(name);
      if (request[name] !== "" && field instanceof HTMLInputElement) field.value = request[name];
    }
    ask(request);
  });
  useEffect(() => {
    const mine: Ask = (request) => onAsk(request);
    hand = mine;
    return () => {
      if (hand === mine) hand = null;
    };
  }, []);
}
