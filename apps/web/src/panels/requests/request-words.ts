/** Formats the path and status of each client request for the request list. */
import {
  whyOfRequest,
  type Attempt,
  type ClusterView,
  type RequestView,
} from "@raftarium/observer";
import { requestText, whyText, withoutServer } from "@raftarium/words";
import { durationWords } from "../../ui/format.ts";

/** Returns one line per request: pending ones first, and newest first within each group. */
export function requestLines(view: ClusterView) {
  const lines = [...view.requests.values()].map((request) => lineOf(view, request)).toReversed();
  return [...lines.filter((line) => line.underWay), ...lines.filter((line) => !line.underWay)];
}

function lineOf(view: ClusterView, request: RequestView) {
  const { requestId, startedAtUs, earlier = [], outcome, abandoned } = request;
  const underWay = outcome === null && abandoned === undefined;
  const why = underWay ? whyOfRequest(view, request) : null;
  return {
    requestId,
    atUs: startedAtUs,
    what: requestText(request),
    // The node that received each attempt and the node that it forwarded to, in order.
    path: [...earlier, request].map(pathWords).join(", then "),
    state: why === null ? outcomeWords(request) : whyText(why, view.timeUs),
    underWay,
  };
}

export function pathWords({
  nodeId,
  forwardedTo,
}: Pick<Attempt, "nodeId" | "forwardedTo">): string {
  return forwardedTo === null ? `node ${nodeId}` : `node ${nodeId} via node ${forwardedTo}`;
}

function outcomeWords(request: RequestView): string {
  const { outcome, detail, durationUs, index, write, nodeId } = request;
  const why = detail === "" ? "" : `: ${withoutServer(detail)}`;
  const took = durationWords(durationUs / 1000);
  switch (outcome) {
    case "ok": {
      const done = write && index !== null ? `done at index ${index}` : "answered";
      return `${done}, ${took}${request.stale === undefined ? "" : ", with an old value"}`;
    }
    case "failed":
      return `refused${why}`;
    case "unknown":
      return `unknown${why}${settledWords(request)}`;
    case null:
      return `node ${nodeId} ended before it answered${settledWords(request)}`;
  }
}

/** Describes what the log later revealed about a request with an unknown outcome. */
function settledWords({ settled, index }: RequestView): string {
  if (settled === undefined) return "";
  if (settled === "done") return `. It did happen, at index ${index}`;
  return `. It did not happen: another entry is committed at index ${index}`;
}
