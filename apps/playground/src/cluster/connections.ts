/** Holds the connections to running nodes and routes requests to them. */
import { hasNoData, leaderOf, type Observation } from "@raftarium/observer";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { openNodeLink, type NodeLink } from "./node-link.ts";
import type { ProcessController, AttachedLinkOptions } from "./processes.ts";
import { failedPrecondition } from "../base/errors.ts";

export type NodeConnections = ReturnType<typeof createNodeConnections>;

/**
 * Creates an empty set of connections.
 *
 * @param onView called when a node sends its full state, at the start of a stream or after a pause.
 * @param linkOptionsOf omitted for local nodes, which share this host's clock.
 */
export function createNodeConnections(
  supervisor: Pick<ProcessController, "view" | "views">,
  stream: ObservationStream,
  onView: (nodeId: number) => void,
  linkOptionsOf?: (nodeId: number) => AttachedLinkOptions,
) {
  const links = new Map<number, NodeLink>();
  const draining = new Set<number>();
  const isRunning = (nodeId: number) =>
    supervisor.views().some((view) => view.nodeId === nodeId && view.health === "running");
  const to = (nodeId: number) => (isRunning(nodeId) ? links.get(nodeId) : undefined);
  const leaderId = () => leaderOf(stream.view())?.nodeId;
  const isEmpty = (nodeId: number): boolean =>
    stream.view().nodes.some((node) => node.nodeId === nodeId && hasNoData(node));

  function close(nodeId: number): void {
    links.get(nodeId)?.close();
    links.delete(nodeId);
  }

  function requireLink(nodeId: number, verb: string): NodeLink {
    const { health } = supervisor.view(nodeId);
    const link = to(nodeId);
    if (link !== undefined) return link;
    throw failedPrecondition(
      `cannot ${verb} node ${nodeId}: expected it to be running, but it is ${health}`,
    );
  }

  return {
    /** Connects to a process that has just started listening. */
    open(nodeId: number): void {
      close(nodeId);
      const { address } = supervisor.view(nodeId);
      const linkOptions = linkOptionsOf?.(nodeId);
      const onObservations = (observations: readonly Observation[]) => {
        const converted =
          linkOptions === undefined ? observations : observations.map(linkOptions.convert);
        stream.receive(
          nodeId,
          converted.filter((observation) => observation !== null),
        );
        if (observations.some(({ body }) => body.kind === "node-view")) onView(nodeId);
      };
      const link = openNodeLink(nodeId, address, onObservations, linkOptions);
      links.set(nodeId, link);
    },
    close,
    /** Returns the connection to a node, or undefined if the node is unknown or not running. */
    to,
    /**
     * Returns the connection to a node, and throws if it is unknown or not running. `verb`
     * completes the message "cannot … node 3".
     */
    require: requireLink,
    isEmpty,
    /** Returns the id of the leader according to the latest observations. */
    leaderId,
    /** Returns the connection to the leader, or undefined if no leader is known. */
    leader: () => to(leaderId() ?? 0),
    /**
     * Returns the connection to a running node. For `null`, picks the leader, or else a running
     * node, if possible one with data. With `allowsPaused`, the named node may be paused, so that calls wait until it resumes.
     */
    route: (nodeId: number | null, allowsPaused = false): NodeLink => {
      if (nodeId !== null && allowsPaused && supervisor.view(nodeId).health === "paused")
        return links.get(nodeId) ?? requireLink(nodeId, "call");
      if (nodeId !== null) return requireLink(nodeId, "call");
      const others = supervisor
        .views()
        .map((view) => view.nodeId)
        .toSorted((a, b) => Number(isEmpty(a)) - Number(isEmpty(b)));
      const candidates = [leaderId() ?? 0, ...others].filter((each) => !draining.has(each));
      const link = candidates.map(to).find((each) => each !== undefined);
      if (link !== undefined) return link;
      throw failedPrecondition("cannot call any node: none is running; restart one");
    },
    /**
     * Marks a node as draining while it is being stopped or removed. A draining node gets only the
     * requests that are explicitly addressed to it.
     */
    setDraining: (nodeId: number, isDraining: boolean): void => {
      if (isDraining) draining.add(nodeId);
      else draining.delete(nodeId);
    },
  };
}
