/** The connections to the nodes that run, and which of them a request goes to. */
import { leaderOf, type Observation } from "@raftarium/observer";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { openNodeLink, type NodeLink } from "./node-link.ts";
import type { Processes, Way } from "./processes.ts";
import { notNow } from "../base/errors.ts";

export type Connections = ReturnType<typeof createConnections>;

/**
 * @param onView a node sends its state as a whole: its stream has begun, or it noticed a pause.
 * @param wayTo left out: they are on this machine, and have its clock.
 */
export function createConnections(
  supervisor: Pick<Processes, "view" | "views">,
  stream: ObservationStream,
  onView: (nodeId: number) => void,
  wayTo?: (nodeId: number) => Way,
) {
  const links = new Map<number, NodeLink>();
  const leaving = new Set<number>();
  const runs = (nodeId: number) =>
    supervisor.views().some((view) => view.nodeId === nodeId && view.health === "running");
  const to = (nodeId: number) => (runs(nodeId) ? links.get(nodeId) : undefined);
  const leaderId = () => leaderOf(stream.view())?.nodeId;

  function close(nodeId: number): void {
    links.get(nodeId)?.close();
    links.delete(nodeId);
  }

  function requireLink(nodeId: number, verb: string): NodeLink {
    const { health } = supervisor.view(nodeId);
    const link = to(nodeId);
    if (link !== undefined) return link;
    throw notNow(`cannot ${verb} node ${nodeId}: expected it to be running, but it is ${health}`);
  }

  return {
    /** For a process that has just begun to listen. */
    open(nodeId: number): void {
      close(nodeId);
      const { address } = supervisor.view(nodeId);
      const way = wayTo?.(nodeId);
      const take = (observations: readonly Observation[]) => {
        const read = way === undefined ? observations : observations.map(way.read);
        stream.receive(
          nodeId,
          read.filter((observation) => observation !== null),
        );
        if (observations.some(({ body }) => body.kind === "node-view")) onView(nodeId);
      };
      const link = openNodeLink(nodeId, address, take, way);
      links.set(nodeId, link);
    },
    close,
    /** Undefined: there is no such node, or it does not run. */
    to,
    /** Throws if there is no such node, or it does not run; `verb` completes "cannot … node 3". */
    require: requireLink,
    /** The node that leads, as far as is known. */
    leaderId,
    /** The connection to it; undefined: nobody is known to lead. */
    leader: () => to(leaderId() ?? 0),
    /** The connection to a running node; to the leader, else to any, for `null`. */
    route: (nodeId: number | null): NodeLink => {
      if (nodeId !== null) return requireLink(nodeId, "ask");
      const others = supervisor.views().map((view) => view.nodeId);
      const candidates = [leaderId() ?? 0, ...others].filter((each) => !leaving.has(each));
      const link = candidates.map(to).find((each) => each !== undefined);
      if (link !== undefined) return link;
      throw notNow("cannot ask any node: none is running; restart one");
    },
    /** While a node is leaving, it gets only requests that name it. */
    setLeaving: (nodeId: number, isLeaving: boolean): void => {
      if (isLeaving) leaving.add(nodeId);
      else leaving.delete(nodeId);
    },
  };
}
