/** Tasks that act on nodes, links, membership and settings. */
import { DEFAULT_TIMING, cutBetween, type ClusterAction, type RaftTiming } from "@raftarium/faults";
import { endedTermOf, hasProcess, isCampaigning, leaderOf } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { holds, type Condition } from "../condition.ts";
import { cutOff, allLinksHealed, nodeHasHealth } from "../conditions/nodes.ts";
import { resolveNodeId, resolveNode, type LessonContext, type NodeRef } from "../names.ts";
import { act, type Task } from "../task.ts";

/** Builds a task that the user performs with an item of a node's menu. */
function menuTask(
  node: NodeRef,
  item: string,
  text: string,
  isDone: Condition,
  actionOf: (nodeId: NodeId, context: LessonContext) => ClusterAction,
): Task {
  return {
    text,
    isDone,
    moves: (context) => [act(actionOf(resolveNodeId(node, context), context))],
    control: (context) => ({ kind: "menu", nodeId: resolveNodeId(node, context), item }),
  };
}

function processTask(
  kind: "crash" | "restart" | "pause" | "resume",
  item: string,
  node: string,
  isDone: Condition,
): Task {
  return menuTask(node, item, `${item} node {${node}}.`, isDone, (nodeId) => ({ kind, nodeId }));
}

export const crash = (node: string): Task =>
  processTask("crash", "Crash", node, nodeHasHealth(node, "crashed"));
export const restart = (node: string): Task =>
  processTask("restart", "Restart", node, nodeHasHealth(node, "running"));
export const pause = (node: string): Task =>
  processTask("pause", "Pause", node, nodeHasHealth(node, "paused"));
export const resume = (node: string): Task =>
  processTask("resume", "Resume", node, nodeHasHealth(node, "running"));

/** Builds a task that crashes or restarts every node. */
function everyNodeTask(kind: "crash" | "restart", item: string): Task {
  const remaining = ({ view }: LessonContext): readonly NodeId[] =>
    view.nodes.filter((node) => hasProcess(node) === (kind === "crash")).map((node) => node.nodeId);
  return {
    text: `${item} every node.`,
    isDone: holds((context) => remaining(context).length === 0),
    moves: (context) => remaining(context).map((nodeId) => act({ kind, nodeId })),
    control(context) {
      const [nodeId] = remaining(context);
      return nodeId === undefined ? null : { kind: "menu", nodeId, item };
    },
  };
}

export const crashAll: Task = { ...everyNodeTask("crash", "Crash"), isLatched: true };
export const restartAll: Task = { ...everyNodeTask("restart", "Restart"), isOrdered: true };

/** Returns the action that cuts every link between `group` and the other nodes. */
export function cutAround(group: readonly NodeId[], { view }: LessonContext): ClusterAction {
  const others = view.nodes.map(({ nodeId }) => nodeId).filter((id) => !group.includes(id));
  const links = group.flatMap((inside) =>
    others.flatMap((outside) => cutBetween(view, inside, outside)),
  );
  return { kind: "links", links };
}

export function isolate(node: string): Task {
  return menuTask(node, "Isolate", `Isolate node {${node}}.`, cutOff(node), (nodeId, context) =>
    cutAround([nodeId], context),
  );
}

export function reconnect(node: string): Task {
  const cutLinksOf = (context: LessonContext) =>
    [...context.view.links.values()].filter(
      ({ cut, source, target }) => cut && [source, target].includes(resolveNodeId(node, context)),
    );
  const isDone = holds((context) => cutLinksOf(context).length === 0);
  return menuTask(node, "Reconnect", `Reconnect node {${node}}.`, isDone, (_, context) => ({
    kind: "links",
    links: cutLinksOf(context).map((link) => ({ ...link, cut: false })),
  }));
}

/** Separates the leader and its neighbor `a` from the rest, as the Partition button does. */
export const partition: Task = {
  text: "Press Partition, or drag a line that separates nodes {leader} and {a} from the rest.",
  isDone: cutOff("leader", "a"),
  moves: (context) => [
    act(cutAround([resolveNodeId("leader", context), resolveNodeId("a", context)], context)),
  ],
  control: () => ({ kind: "button", name: "Partition" }),
  needs: ["partition"],
};

export const healAll: Task = {
  text: "Press Heal all.",
  isDone: allLinksHealed,
  moves: () => [act({ kind: "heal" })],
  control: () => ({ kind: "button", name: "Heal all" }),
  needs: ["heal"],
};

/** Makes a node start an election. `name` describes the node in the instruction. */
export function timeOut(node: NodeRef, name: string, isDone?: Condition): Task {
  const item = "Time out now";
  const campaigns = holds((context) => {
    const found = resolveNode(node, context);
    // In frozen time, the item fires the node's timer, which the node reports as a timeout.
    const isByUser = context.view.frozen || found?.wasToldToCampaign === true;
    return found?.health === "running" && isCampaigning(found) && isByUser;
  });
  const text = `In the menu of ${name}, choose ${item}.`;
  const task = menuTask(node, item, text, isDone ?? campaigns, (nodeId, { view }) =>
    view.frozen && endedTermOf(view.nodes) === null
      ? { kind: "step", step: { what: "fire-timer", nodeId } }
      : { kind: "campaign", nodeId },
  );
  return { ...task, isOptional: true, isLatched: true, isOrdered: true };
}

export function removeNode(node: string): Task {
  const item = "Remove from the cluster";
  const isDone = holds((context) =>
    context.view.nodes.some(
      ({ configuration }) => !configuration.voters.includes(resolveNodeId(node, context)),
    ),
  );
  const text = `In the menu of node {${node}}, choose ${item}.`;
  const task = menuTask(node, item, text, isDone, (nodeId) => ({ kind: "remove-node", nodeId }));
  return { ...task, isLatched: true };
}

/** Adds a node, after which the cluster has `count` members. */
export function addNode(count: number): Task {
  return {
    text: "Press Add node.",
    isDone: holds(({ view }) => {
      const { voters = [], learners = [] } = leaderOf(view)?.configuration ?? {};
      return voters.length + learners.length >= count;
    }),
    moves: () => [act({ kind: "add-node" })],
    control: () => ({ kind: "button", name: "Add node" }),
    needs: ["add-node"],
    // The leader accepts the change only after the previous one is committed.
    needsTime: true,
    isLatched: true,
    isOrdered: true,
  };
}

/** Builds a task that sets the dropdown `name` to `value`, which the UI displays as `label`. */
export function settingTask(
  [name, value, label]: readonly [name: string, value: number, label: string],
  isDone: Condition,
  actionOf: (context: LessonContext) => ClusterAction,
): Task {
  return {
    text: `In Faults and settings, set ${name} to ${label}.`,
    isDone,
    moves: (context) => [act(actionOf(context))],
    control: () => ({ kind: "setting", name, value }),
    needs: ["settings"],
  };
}

function timingOf({ view }: LessonContext): RaftTiming {
  return view.timing ?? DEFAULT_TIMING;
}

export const enablePreVote: Task = settingTask(
  ["Elections", 1, "default"],
  holds((context) => timingOf(context).preVote !== false),
  (context) => {
    const { preVote: _preVote, ...timing } = timingOf(context);
    return { kind: "timing", timing };
  },
);

export const hasEqualTimeouts: Condition = holds((context) => {
  const { electionTimeoutMinMs, electionTimeoutMaxMs } = timingOf(context);
  return electionTimeoutMinMs === electionTimeoutMaxMs;
});

export const disableRandomTimeouts: Task = settingTask(
  ["Random range", 0, "0 ms"],
  hasEqualTimeouts,
  (context) => {
    const timing = timingOf(context);
    return {
      kind: "timing",
      timing: { ...timing, electionTimeoutMaxMs: timing.electionTimeoutMinMs },
    };
  },
);

/** Sets the rate of background writes. Any higher rate also counts, unless the rate is 0. */
export function setLoad(requestsPerSecond: number, label: string): Task {
  const isDone = holds(({ view }) => {
    const rate = view.load?.requestsPerSecond ?? 0;
    return requestsPerSecond === 0 ? rate === 0 : rate >= requestsPerSecond;
  });
  return settingTask(["Writes", requestsPerSecond, label], isDone, () => ({
    kind: "load",
    requestsPerSecond,
  }));
}
