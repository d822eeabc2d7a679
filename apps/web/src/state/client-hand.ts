/**
 * Lets others ask through the client panel, as if they typed there: so people see where it is done, and
 * the answer stands in its place.
 */
import type { ClientRequest } from "@raftarium/faults";
import { useEffect, useEffectEvent, type RefObject } from "react";

type Ask = (request: ClientRequest) => void;

let hand: Ask | null = null;

/** False: there is no such panel now. */
export function askByHand(request: ClientRequest): boolean {
  hand?.(request);
  return hand !== null;
}

/** @param form whose fields show what is asked */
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
