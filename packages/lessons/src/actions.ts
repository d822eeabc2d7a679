/**
 * The actions that a lesson performs during its setup, or in a step when the user clicks 'Do it for
 * me'.
 */
import type { ClientRequest, ClusterAction, RaftTiming } from "@raftarium/faults";
import { hasProcess, type ClusterNode } from "@raftarium/observer";
import { holds, type Condition } from "./condition.ts";
import { watching } from "./conditions/clients.ts";
import { askedSince } from "./conditions/requests.ts";
import { idOf, nodeOf, type Now, type Who } from "./names.ts";

export type LessonAction =
  | { readonly kind: "freeze" | "thaw" }
  | { readonly kind: "run"; readonly until: Condition }
  | { readonly kind: "act"; readonly action: ActionNow; readonly isDone?: Condition }
  /** A client request. */
  | {
      readonly kind: "put" | "get";
      readonly key: string;
      readonly action: ActionNow;
      /**
       * Holds if the user has already sent this request during the step, in which case the action
       * is skipped.
       */
      readonly isDone: Condition;
    };

/** Builds a cluster action, resolving node names against the current cluster. */
type ActionNow = (now: Now) => ClusterAction;

const PATIENCE_MS = 30_000;

export const freeze: LessonAction = { kind: "freeze" };
export const thaw: LessonAction = { kind: "thaw" };

/** Advances time until the condition holds. */
export function run(until: Condition): LessonAction {
  return { kind: "run", until };
}

function act(action: ActionNow): Extract<LessonAction, { kind: "act" }> {
  return { kind: "act", action };
}

/**
 * For each node action, a predicate that is true once the action has taken effect. `node` is
 * undefined if it was removed.
 */
const TO_NODE = {
  crash: (node) => node !== undefined && !hasProcess(node),
  restart: (node) => node !== undefined && hasProcess(node),
  pause: (node) => node?.health === "paused",
  resume: (node) => node?.health === "running",
  campaign: () => false,
  "remove-node": (node) => node === undefined,
} satisfies Record<string, (node: ClusterNode | undefined) => boolean>;

const toNode =
  (kind: keyof typeof TO_NODE) =>
  (node: Who): LessonAction => ({
    ...act((now) => ({ kind, nodeId: idOf(node, now) })),
    isDone: holds((look) => TO_NODE[kind](nodeOf(node, look))),
  });

export const crash = toNode("crash");
export const restart = toNode("restart");
export const pause = toNode("pause");
export const resume = toNode("resume");
/** Makes a node start an election, like the 'Time out now' button. */
export const campaign = toNode("campaign");
export const removeNode = toNode("remove-node");

/** Fires a node's timer while time is frozen. */
export function fireTimer(node: Who): LessonAction {
  return act((now) => ({ kind: "step", step: { what: "fire-timer", nodeId: idOf(node, now) } }));
}

export function setVoters(...nodes: readonly Who[]): LessonAction {
  return act((now) => ({ kind: "set-voters", nodeIds: nodes.map((node) => idOf(node, now)) }));
}

/** Partitions the cluster into the given groups. The remaining nodes form one additional group. */
export function partition(...groups: readonly (readonly Who[])[]): LessonAction {
  return act((now) => {
    const named = groups.map((group) => group.map((node) => idOf(node, now)));
    const others = now.view.nodes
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
export function watch(client: string, key: string, to: Who): LessonAction {
  return {
    ...act((now) => ({
      kind: "client",
      client: { name: client, does: "watch", key, nodeId: idOf(to, now) },
    })),
    isDone: watching(client),
  };
}

/** Starts a named client that acquires and holds a lock, connecting to node `to` first. */
export function takeLock(client: string, lock: string, to: Who): LessonAction {
  return act((now) => ({
    kind: "client",
    client: { name: client, does: "lock", key: lock, nodeId: idOf(to, now) },
  }));
}

/** Suspends a named client. The client does not notice that it was suspended. */
export function pauseClient(client: string): LessonAction {
  return act(() => ({
    kind: "client",
    client: { name: client, does: "pause", key: "", nodeId: null },
  }));
}

interface Asking {
  /** The node that receives the request. Defaults to any node. */
  readonly to?: Who;
  /** If true, a put uses a session and is applied exactly once. */
  readonly once?: boolean;
  /** If true, a get is served from the node's local state, which may be stale. */
  readonly serializable?: boolean;
}

function ask(operation: "put" | "get", key: string, value: string, asking: Asking): LessonAction {
  const { to, once = false, serializable = false } = asking;
  const action = (now: Now): ClusterAction => {
    const request: ClientRequest = {
      operation,
      key,
      value,
      nodeId: to === undefined ? null : idOf(to, now),
      serializable,
      once,
      // The view's version counts observations, so it makes the request id unique.
      requestId: `lesson-${now.view.version}`,
      timeoutMs: PATIENCE_MS,
    };
    return { kind: "request", request };
  };
  return { kind: operation, key, action, isDone: askedSince(operation, key, value) };
}

export function put(
  key: string,
  value: string,
  asking: Omit<Asking, "serializable"> = {},
): LessonAction {
  return ask("put", key, value, asking);
}

export function get(key: string, asking: Omit<Asking, "once"> = {}): LessonAction {
  return ask("get", key, "", asking);
}
