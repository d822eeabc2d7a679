/** Describes client requests and their responses. */
import { shown } from "@raftarium/bytes";
import { staleReadOf, type RequestView } from "@raftarium/observer";
import { counted, event, secondsWords } from "./feed-words.ts";
import type { FeedEvent, Describers, DescribedEvent } from "./feed-words.ts";
import { say, strong, type Words } from "./pieces.ts";
import { isUpkeep, programName } from "./programs.ts";
import { withoutServer } from "./words.ts";

type Asked = Pick<RequestView, "description" | "intent">;

/**
 * Formats a request, such as "put fruit = pear" or "delete fruit". Anything but a simple write uses
 * the server's description.
 */
export function requestText(asked: Asked): string {
  return shown(textOf(asked));
}

function textOf({ description, intent }: Asked): string {
  const [write, ...more] = intent?.writes ?? [];
  if (write === undefined || more.length > 0 || intent?.conditional === true) return description;
  const { key, scope, deletes, value } = write;
  if (scope === "range") return description;
  if (deletes) return `delete ${key}${scope === "prefix" ? "*" : ""}`;
  return value === null ? `put ${key}` : `put ${key} = ${value}`;
}

/**
 * Formats a suffix such as " to put fruit = pear". A write without an intent gets a colon, because
 * its description may not start with a verb.
 */
function askedWords(asked: Asked & { readonly write: boolean }): readonly Words[] {
  const isVerb = !asked.write || asked.intent !== undefined;
  return say`${isVerb ? " to" : ":"} ${strong(requestText(asked))}`;
}

/** Explains why a client is retrying a request, based on the previous attempt. */
function unansweredWords({ nodeId, outcome, detail }: RequestView): string {
  const why = detail === "" ? "" : ` (${withoutServer(detail)})`;
  switch (outcome) {
    case null:
      return `node ${nodeId} has not answered`;
    case "ok":
      return `it did not get the answer of node ${nodeId}`;
    case "failed":
      return `node ${nodeId} refused${why}`;
    case "unknown":
      return `node ${nodeId} does not know whether it took effect${why}`;
  }
}

/** Returns true if the request was already proposed and is still waiting for a response. */
function isAgain({ index, outcome }: RequestView): boolean {
  return index !== null && outcome === null;
}

function describeAnswer({
  nodeId,
  body,
  view,
}: DescribedEvent<"request-finished">): FeedEvent | null {
  const { requestId, outcome, detail, durationUs } = body;
  const request = view.requests.get(requestId);
  if (outcome === "ok" && request !== undefined && isKept(request)) return null;
  const what = strong(request === undefined ? "a request" : requestText(request));
  const why = detail === "" ? "" : `: ${withoutServer(detail)}`;
  const many = (did: string): FeedEvent => {
    const words = (count: number) =>
      count === 1
        ? say`${did} 1 request: ${what}${why}`
        : say`${did} ${count} requests, the last: ${what}${why}`;
    return counted(nodeId, `${nodeId} ${outcome}`, words);
  };
  if (outcome === "failed") {
    const underLoad = many("refused");
    return event(nodeId, say`refused ${what}${why}`, { turn: false, underLoad });
  }
  if (outcome === "unknown") {
    const words = say`does not know whether ${what} took effect${why}`;
    const underLoad = many("does not know the outcome of");
    return event(nodeId, words, { turn: false, underLoad });
  }
  const after = `after ${secondsWords(durationUs)}`;
  const stale = request === undefined ? null : staleReadOf(request, nodeId, view.nodes);
  if (stale === null) {
    const more = { tone: "quiet", turn: false, underLoad: null } as const;
    const key = `answer ${requestId}`;
    return event(nodeId, say`answered its client ${after}`, { key, ...more });
  }
  const read = strong(stale.read ?? "that there is no such key");
  const now = `${stale.committed ?? "its deletion"} is committed`;
  return event(nodeId, say`answered ${what} ${after}: ${read}, stale: ${now}`, { turn: false });
}

/**
 * Returns true for a program's lease or lock maintenance, which is described with the lease. The
 * web UI sends no such requests.
 */
function isKept(request: Pick<RequestView, "intent" | "client">): boolean {
  return request.client !== undefined && isUpkeep(request);
}

export const requestDescribers: Describers = {
  "request-started"({ nodeId, body, view }) {
    if (isKept(body)) return null;
    const what = askedWords(body);
    const key = `request ${body.requestId}`;
    const earlier = view.requests.get(body.requestId);
    if (earlier !== undefined && earlier.description === body.description) {
      const why = unansweredWords(earlier);
      const words = say`The same client asked node ${nodeId} again${what}: ${why}`;
      return event(null, words, { key, turn: false });
    }
    const last = strong(requestText(body));
    const who = body.client === undefined ? "A client" : programName(body.client).name;
    const one = say`${who} asked node ${nodeId}${what}`;
    const some = (count: number) =>
      count === 1 ? one : say`Clients made ${count} requests, the last: ${last}`;
    return event(null, one, { key, turn: false, underLoad: counted(null, "requests", some) });
  },
  "request-forwarded"({ body: { requestId, leaderId }, view }) {
    const request = view.requests.get(requestId);
    // A repeated proposal is reported by the node that makes it, so skip the forwarding.
    if (request === undefined || isAgain(request) || isKept(request)) return null;
    const { nodeId } = request;
    const key = `request ${requestId}`;
    const words = say`forwarded ${strong(requestText(request))} to node ${leaderId}`;
    const more = say`; node ${nodeId} forwarded it to node ${leaderId}`;
    return event(nodeId, words, { key, turn: false, more, underLoad: null });
  },
  /**
   * Describes only repeated proposals, which happen when another leader overwrote the first entry
   * while the client was still waiting.
   */
  "request-proposed"({ nodeId, body: { requestId, index }, view }) {
    const request = view.requests.get(requestId);
    if (request === undefined || !isAgain(request) || request.index === index) return null;
    const why =
      ` again, at index ${index}: the same request's entry at index ${request.index} was taken ` +
      "back, and its client still waits. So it may yet take effect, even after later writes";
    return event(nodeId, say`proposed ${strong(requestText(request))}${why}`);
  },
  "request-finished": describeAnswer,
};
