/** Tasks that place the nodes in sites, and that act on a whole site. */
import {
  DEFAULT_ROUND_TRIP_MS,
  crashActions,
  restartActions,
  sitesAction,
  type ClusterAction,
  type SiteLayout,
} from "@raftarium/faults";
import { hasProcess, leaderOf, siteOf, sitesOf, type ClusterNode } from "@raftarium/observer";
import { holds, type Condition } from "../condition.ts";
import { resolveNodeId, type LessonContext } from "../names.ts";
import { act, type Task } from "../task.ts";
import { settingTask } from "./faults.ts";

export function hasLayout(layout: SiteLayout): Condition {
  return holds(
    ({ view }) =>
      sitesOf(view)
        .map(({ nodeIds }) => nodeIds.length)
        .join() === layout.join(),
  );
}

export function setLayout(layout: SiteLayout): Task {
  return settingTask(
    ["Layout", layout.length - 1, layout.join(" + ")],
    hasLayout(layout),
    ({ view }) =>
      sitesAction(
        view.nodes.map(({ nodeId }) => nodeId),
        layout,
        DEFAULT_ROUND_TRIP_MS,
      ),
  );
}

/** Builds a task that the user performs in the menu of the site that contains the named node. */
function siteTask(
  node: string,
  item: string,
  isDone: (members: readonly ClusterNode[], context: LessonContext) => boolean,
  actionsOf: (members: readonly ClusterNode[]) => readonly ClusterAction[],
): Task {
  const siteIn = (context: LessonContext) => siteOf(context.view, resolveNodeId(node, context));
  const membersIn = (context: LessonContext): readonly ClusterNode[] =>
    context.view.nodes.filter(({ nodeId }) => siteIn(context)?.nodeIds.includes(nodeId));
  return {
    text: `In the menu of site {${node}.site}, choose ${item}.`,
    isDone: holds(
      (context) => siteIn(context) !== undefined && isDone(membersIn(context), context),
    ),
    moves: (context) => actionsOf(membersIn(context)).map(act),
    control(context) {
      const site = siteIn(context);
      return site === undefined ? null : { kind: "site-menu", siteName: site.name, item };
    },
  };
}

export function crashSiteOf(node: string): Task {
  return siteTask(node, "Crash site", (members) => !members.some(hasProcess), crashActions);
}

export function restartSiteOf(node: string): Task {
  return siteTask(
    node,
    "Restart site",
    (members) => members.every(({ health }) => health === "running"),
    restartActions,
  );
}

export function moveLeaderToSiteOf(node: string): Task {
  const task = siteTask(
    node,
    "Move the leader here",
    (members, { view }) => members.some((each) => each === leaderOf(view)),
    (members) => members.slice(0, 1).map(({ nodeId }) => ({ kind: "transfer-leadership", nodeId })),
  );
  return { ...task, needsTime: true };
}
