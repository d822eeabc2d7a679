/**
 * The actions that a lesson performs during its setup, or in a step when the user clicks 'Do it for
 * me'.
 */
import type { ClientRequest, ClusterAction, RaftTiming } from "@raftarium/faults";
import { hasProcess, type ClusterNode } from "@raftarium/observer";
import { holds, type Condition } from "./condition.ts";
import { watching } from "./conditions/clients.ts";
import { alreadySent } from "./conditions/requests.ts";
import { idOf, nodeOf, type LessonContext, type NodeRef } from "./names.ts";

export type LessonAction =
  | { readonly kind: "freeze" | "thaw" }
  | { readonly kind: "run"; readonly until: Condition }
  | { readonly kind: "act"; readonly action: ActionBuilder; readonly isDone?: Condition }
  /** A client request. */
  | {
      readonly kind: "put" | "get";
      readonly key: string;
      readonly action: ActionBuilder;
      /**
       * Holds if the user has already sent this request during the step, in which case the action
       * is skipped.
       */
      readonly isDone: Condition;
    };

/** Builds a cluster action, resolving node names against the current cluster. */
type ActionBuilder = (context: LessonContext) => ClusterAction;

const REQUEST_TIMEOUT_MS = 30_000;

export const freeze: LessonAction = { kind: "freeze" };
export const thaw: LessonAction = { kind: "thaw" };

/** Advances time until the condition holds. */
export function run(until: Condition): LessonAction {
  return { kind: "run", until };
}

function act(action: ActionBuilder): Extract<LessonAction, { kind: "act" }> {
  return { kind: "act", action };
}

/**
 * For each lesson action on a node, a predicate that is true once the action has taken effect.
 * `node` is undefined if the node was removed.
 */
const NODE_ACTION_DONE = {
  crash: (node) => node !== undefined && !hasProcess(node),
  restart: (node) => node !== undefined && hasProcess(node),
  pause: (node) => node?.health === "paused",
  resume: (node) => node?.health === "running",
  campaign: () => false,
  "remove-node": (node) => node === undefined,
} satisfies Record<string, (node: ClusterNode | undefined) => boolean>;

const nodeAction =
  (kind: keyof typeof NODE_ACTION_DONE) =>
  (node: NodeRef): LessonAction => ({
    ...act((context) => ({ kind, nodeId: idOf(node, context) })),
    isDone: holds((context) => NODE_ACTION_DONE[kind](nodeOf(node, context))),
  });

export const crash = nodeAction("crash");
export const restart = nodeAction("restart");
export const pause = nodeAction("pause");
export const resume = nodeAction("resume");
/** Makes a node start an election, like the 'Time out now' button. */
export const campaign = nodeAction("campaign");
export const removeNode = nodeAction("remove-node");

/** Fires a node's timer while time is frozen. */
export function fireTimer(node: NodeRef): LessonAction {
  return act((context) => ({
    kind: "step",
    step: { what: "fire-timer", nodeId: idOf(node, context) },
  }));
}

export function setVoters(...nodes: readonly NodeRef[]): LessonAction {
  return act((context) => ({
    kind: "set-voters",
    nodeIds: nodes.map((node) => idOf(node, context)),
  }));
}

/** Partitions the cluster into the given groups. The remaining nodes form one additional group. */
export function partition(...groups: readonly (readonly NodeRef[])[]): LessonAction {
  return act((context) => {
    const named = groups.map((group) => group.map((node) => idOf(node, context)));
    const others = context.view.nodes
      .map(({ nodeId }) => nodeId)
      .filter((nodeId) => !named.flat().includes(nodeId));
    return { kind: "partition", groups: [...named, others] };
  });
}

export const heal = act(() => ({ kind: "heal" }));

export function setTiming(timing: RaftTiming): LessonAction {
  return act(() => ({ kind: "timing", timing }));
}

/** Sets the rate of background writes from anonymous clients. */
export function load(requestsPerSecond: number): LessonAction {
  return act(() => ({ kind: "load", requestsPerSecond }));
}

/** Starts a named client that watches a key, connecting to node `to` first. */
export function watch(client: string, key: string, to: NodeRef): LessonAction {
  return {
    ...act((context) => ({
      kind: "client",
      client: { name: client, does: "watch", key, nodeId: idOf(to, context) },
    })),
    isDone: watching(client),
  };
}

/** Starts a named client that acquires and holds a lock, connecting to node `to` first. */
export function takeLock(client: string, lock: string, to: NodeRef): LessonAction {
  return act((context) => ({
    kind: "client",
    client: { name: client, does: "lock", key: lock, nodeId: idOf(to, context) },
  }));
}

/** Suspends a named client. The client does not notice that it was suspended. */
export function pauseClient(client: string): LessonAction {
  return act(() => ({
    kind: "client",
    client: { name: client, does: "pause", key: "", nodeId: null },
  }));
}

interface RequestOptions {
  /** The node that receives the request. Defaults to any node. */
  readonly to?: NodeRef;
  /** If true, a put uses a session and is applied exactly once. */
  readonly once?: boolean;
  /** If true, a get is served from the node's local state, which may be stale. */
  readonly serializable?: boolean;
}

function requestAction(
  operation: "put" | "get",
  key: string,
  value: string,
  options: RequestOptions,
): LessonAction {
  const { to, once = false, serializable = false } = options;
  const action = (context: LessonContext): ClusterAction => {
    const request: ClientRequest = {
      operation,
      key,
      value,
      nodeId: to === undefined ? null : idOf(to, context),
      serializable,
      once,
      // The view's version increases with every observation, so using it makes the request id
      // unique.
      requestId: `lesson-${context.view.version}`,
      timeoutMs: REQUEST_TIMEOUT_MS,
    };
    return { kind: "request", request };
  };
  return { kind: operation, key, action, isDone: alreadySent(operation, key, value) };
}

export function put(
  key: string,
  value: string,
  options: Omit<RequestOptions, "serializable"> = {},
): LessonAction {
  return requestAction("put", key, value, options);
}

export function get(key: string, options: Omit<RequestOptions, "once"> = {}): LessonAction {
  return requestAction("get", key, "", options);
}
