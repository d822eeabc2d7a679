/** A hook that sends the client panel's requests and tracks their responses. */
import { createPatience } from "@raftarium/client/patience";
import type { ClientRequest } from "@raftarium/faults";
import { useRef, useState } from "react";
import { ANY_REQUEST } from "../../commands/types.ts";
import { nextRequestId } from "../../commands/request-id.ts";
import { useCommands, useServices } from "../../state/use.ts";
import { waitMs, type Asked } from "./client-model.ts";

const REMEMBERED_MAX = 6;

/** The user's choice of target node, read consistency and retry mode. */
export type Choice = Pick<ClientRequest, "nodeId" | "serializable" | "once">;

type Wanted = Choice & Pick<ClientRequest, "operation" | "key" | "value">;

/** Returns this tab's requests, newest first, and functions to send and cancel them. */
export function useRequests() {
  const commands = useCommands();
  const { timeline, simulation } = useServices();
  const view = () => timeline.getState().view;
  /**
   * Returns the time and branch of a new request. A request sent in the past belongs to the new
   * branch that it starts.
   */
  const place = (): Pick<Asked, "askedAtUs" | "futureId"> => {
    const { soughtUs, nowUs } = timeline.getState();
    const { hereId = 0, futures = [] } = simulation?.state.get() ?? {};
    return soughtUs === null
      ? { askedAtUs: nowUs, futureId: hereId }
      : { askedAtUs: soughtUs, futureId: futures.length + 1 };
  };
  const [requests, setRequests] = useState<readonly Asked[]>([]);
  const stops = useRef(new Map<string, AbortController>());

  const ask = async ({ operation, key, value, nodeId, serializable, once }: Wanted) => {
    const requestId = nextRequestId();
    const stop = new AbortController();
    stops.current.set(requestId, stop);
    const wanted = { operation, key, value, nodeId, serializable, requestId };
    const asked: Asked = { ...wanted, ...place(), startedMs: performance.now(), answer: null };
    setRequests((before) =>
      [asked, ...before].filter((other, at) => at < REMEMBERED_MAX || other.answer === null),
    );
    const patience = createPatience(waitMs(view().speed), () => view().frozen);
    const signal = AbortSignal.any([stop.signal, patience.signal]);
    const answer = await commands.ask({ ...ANY_REQUEST, ...wanted, once }, signal);
    patience.end();
    stops.current.delete(requestId);
    const message = stop.signal.aborted
      ? "you stopped waiting"
      : patience.signal.aborted
        ? "no answer came in time"
        : answer.message;
    const answered = { ...asked, answer: { ...answer, message } };
    setRequests((before) => before.map((other) => (other === asked ? answered : other)));
  };
  return {
    requests,
    ask,
    stop: (requestId: string) => stops.current.get(requestId)?.abort(),
    /** Moves a request to the top of the list. */
    raise: (asked: Asked) =>
      setRequests((before) => [asked, ...before.filter((other) => other !== asked)]),
  };
}
