/**
 * Lets lessons submit requests through the client panel, so that the user sees the form filled in
 * and the response in its usual position.
 */
import type { ClientRequest } from "@raftarium/faults";
import { useEffect, useEffectEvent, type RefObject } from "react";

type SubmitHandler = (request: ClientRequest) => void;

let activeHandler: SubmitHandler | null = null;

/** Submits a request through the client panel. Returns false if the panel is not mounted. */
export function submitViaClientForm(request: ClientRequest): boolean {
  activeHandler?.(request);
  return activeHandler !== null;
}

/**
 * Registers the client panel as the handler for `submitViaClientForm`.
 * @param form the form whose fields are filled in with the request.
 */
export function useClientFormHandler(
  form: RefObject<HTMLFormElement | null>,
  submit: SubmitHandler,
): void {
  const onSubmit = useEffectEvent((request: ClientRequest) => {
    for (const name of ["key", "value"] as const) {
      const field = form.current?.elements.namedItem(name);
      if (request[name] !== "" && field instanceof HTMLTextAreaElement) field.value = request[name];
    }
    submit(request);
  });
  useEffect(() => {
    const handler: SubmitHandler = (request) => onSubmit(request);
    activeHandler = handler;
    return () => {
      if (activeHandler === handler) activeHandler = null;
    };
  }, []);
}
