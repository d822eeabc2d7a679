/** The button that ends a request's wait or failure, by repairing the fault that causes it. */
import type { RequestLine } from "@raftarium/narration";
import { assessWrites, proposalsOf, type ClusterView } from "@raftarium/observer";
import { combineResults } from "../../commands/types.ts";
import { guidanceStore } from "../../state/guide.ts";
import { useCommands, useIsNarrow, useStore } from "../../state/hooks.ts";
import type { TrackedRequest } from "../../state/page-requests.ts";
import { Button } from "../../ui/button.tsx";
import { useCommandClick } from "../../ui/use-command-click.ts";
import { useFreeze } from "../../ui/use-freeze.ts";
import { remedyFor } from "./remedy.ts";

export interface RequestProps {
  readonly line: RequestLine;
  readonly view: ClusterView;
  /** Undefined for another client's request. */
  readonly tracked: TrackedRequest | undefined;
}

export default function RemedyButton({ line, view, tracked }: RequestProps) {
  const commands = useCommands();
  const click = useCommandClick();
  const isNarrow = useIsNarrow();
  const { isFrozen, toggle } = useFreeze();
  const { isLeading = false, button } = useStore(guidanceStore);
  const request = view.requests.get(line.id);
  // A node may still hold a request after its client has given up.
  const isHeld = line.outcome === "unknown" && request?.outcome === null && !request.abandoned;
  const isWaiting = line.outcome === "waiting" || isHeld;
  const isUndecided =
    line.outcome === "unknown" &&
    request !== undefined &&
    proposalsOf(request).some(({ fate }) => fate === undefined);
  const lacksSpace = line.outcome === "failed" && line.write && assessWrites(view) === "disk-full";
  if (commands.unavailable !== null || !(isWaiting || isUndecided || lacksSpace)) return null;
  const holderIds = isWaiting ? [request?.nodeId ?? tracked?.nodeId, request?.forwardedTo] : [];
  const remedy = remedyFor(
    view,
    holderIds.filter((id) => typeof id === "number"),
  );
  // The guide says when to heal links and nodes, but it says nothing about disks.
  if (remedy === null || (isLeading && remedy.actions.some(({ kind }) => kind !== "disk"))) {
    // On a narrow screen, Unfreeze has scrolled out of view.
    const offersThaw = isFrozen && isNarrow && (!isLeading || button === "Unfreeze");
    return offersThaw ? <Button onClick={toggle}>Let time run</Button> : null;
  }
  const repair = () => combineResults(remedy.actions.map((action) => commands.act(action)));
  return <Button onClick={(event) => click(event, repair)}>{remedy.label}</Button>;
}
