/**
 * Lets lessons and challenges fill in the client panel and submit requests through it, so that the
 * user sees each request and its response in their usual positions.
 */
import type { ClientRequest } from "@raftarium/faults";
import type { ClientFormValues } from "@raftarium/lessons";
import { useEffectEvent, useLayoutEffect } from "react";

interface ClientForm {
  readonly fill: (values: ClientFormValues) => void;
  readonly send: (request: ClientRequest) => void;
}

let form: ClientForm | null = null;

/** Fills in the client panel. Returns false if the panel is not mounted. */
export function fillClientForm(values: ClientFormValues): boolean {
  form?.fill(values);
  return form !== null;
}

/** Submits a request through the client panel. Returns false if the panel is not mounted. */
export function submitViaClientForm(request: ClientRequest): boolean {
  form?.send(request);
  return fillClientForm(request);
}

/** Registers the calling component as the client panel. */
export function useClientFormHandler(handler: ClientForm): void {
  const fill = useEffectEvent(handler.fill);
  const send = useEffectEvent(handler.send);
  // A layout effect precedes the effect in which a challenge fills in the form.
  useLayoutEffect(() => {
    form = { fill: (values) => fill(values), send: (request) => send(request) };
    return () => {
      form = null;
    };
  }, []);
}
