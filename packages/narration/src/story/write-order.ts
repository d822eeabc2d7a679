/** Explains writes of one key that were committed in another order than they were sent. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { committedProposalOf, proposalsOf, isFromWebUi } from "@raftarium/observer";
import type { ClusterView, RequestView } from "@raftarium/observer";

/** Returns the key of a plain put or delete that was not rejected. */
function keyOf({ intent, outcome }: RequestView): string | undefined {
  const isPlain =
    intent?.conditional === false && intent.writes.length === 1 && outcome !== "failed";
  return isPlain && intent.writes[0]!.scope === "one" ? intent.writes[0]!.key : undefined;
}

function nameOf({ intent }: RequestView): string {
  const { deletes, value } = intent!.writes[0]!;
  return deletes ? "a delete" : sanitizeForDisplay(value || "a put");
}

/** A paused node reports a request late, so the numbers that a tab gives its requests come first. */
function wasSentBefore(a: RequestView, b: RequestView): boolean {
  const [one, other] = [a.requestId.split("-"), b.requestId.split("-")];
  const difference = Number(one.pop()) - Number(other.pop());
  if (isFromWebUi(a) && one.join() === other.join()) return difference < 0;
  return (a.firstStartedAtUs ?? a.startedAtUs) < (b.firstStartedAtUs ?? b.startedAtUs);
}

function formatDelay(request: RequestView): string {
  if (proposalsOf(request).some(({ fate, isSuperseded }) => fate === "overwritten" || isSuperseded))
    return "discarded and sent again";
  return request.earlier === undefined ? "delayed" : "sent again";
}

/** Says that a write replaced one that was sent later, or was replaced by one that was sent earlier. */
export function formatReordering(view: ClusterView, request: RequestView): string | null {
  const key = keyOf(request);
  if (key === undefined || committedProposalOf(request) === undefined) return null;
  const writes = [...view.requests.values()]
    .filter((other) => keyOf(other) === key && committedProposalOf(other) !== undefined)
    .toSorted((a, b) => committedProposalOf(a)!.index - committedProposalOf(b)!.index);
  const at = writes.indexOf(request);
  const [previous, next] = [writes[at - 1], writes[at + 1]];
  if (previous !== undefined && wasSentBefore(request, previous))
    return `It was ${formatDelay(request)}, so it replaced a later write: ${nameOf(previous)}`;
  if (next !== undefined && wasSentBefore(next, request))
    return `It was then replaced by ${nameOf(next)}, an earlier write that was ${formatDelay(next)}`;
  return null;
}
