/** Tasks that send a client request, and the reasons why a similar request does not count. */
import type { ClientRequest } from "@raftarium/faults";
import {
  linkKey,
  partitionGroups,
  isMajority,
  votersOf,
  type ClusterView,
  type RequestView,
} from "@raftarium/observer";
import { bindName, holds, type ConditionContext } from "../condition.ts";
import { requestOutcomeOf, requestsOfStep } from "../conditions/requests.ts";
import { bindingOf, resolveNodeId, type LessonContext } from "../names.ts";
import {
  act,
  type ClientFormValues,
  type RequestMismatch,
  type Task,
  type TaskContext,
} from "../task.ts";
import { quoteUserInput } from "../template.ts";

const REQUEST_TIMEOUT_MS = 30_000;

interface RequestOptions {
  /**
   * The endpoint. "any" accepts the same requests as omitting it, but reminds a user who has
   * selected a node earlier to reset the dropdown.
   */
  readonly to?: string;
  /** The name to which the request is bound. */
  readonly as?: string;
  /**
   * By default, a request counts while it is in flight or after it succeeded. With "none", it counts
   * while it is in flight or after its outcome became unknown. With "no-success", a refusal counts too.
   */
  readonly response?: "none" | "no-success";
  /** If true, the request counts even if it finished before the preceding tasks were done. */
  readonly inAnyOrder?: boolean;
  /** If true, a put uses a session and is applied exactly once. Defaults to false. */
  readonly retry?: boolean;
  /** The consistency that a get must use. If omitted, it is linearizable without saying so. */
  readonly reads?: "linearizable" | "serializable";
}

interface ExpectedRequest extends RequestOptions {
  readonly operation: "put" | "get";
  readonly key: string;
  readonly value: string;
}

function endpointOf({ to = "any" }: ExpectedRequest, context: LessonContext): number | null {
  return to === "any" ? null : resolveNodeId(to, context);
}

function formOf(expected: ExpectedRequest, context: LessonContext): ClientFormValues {
  const { operation, key, value, reads, retry = false } = expected;
  const nodeId = endpointOf(expected, context);
  return { operation, key, value, nodeId, serializable: reads === "serializable", once: retry };
}

function requestOf(expected: ExpectedRequest, context: LessonContext): ClientRequest {
  // The view's version increases with every observation, which makes the id unique.
  const requestId = `lesson-${context.view.version}`;
  return { ...formOf(expected, context), requestId, timeoutMs: REQUEST_TIMEOUT_MS };
}

function instructionOf({ operation, key, value, to, reads, retry }: ExpectedRequest): string {
  const options = [
    ...(to === undefined ? [] : [to === "any" ? "Endpoint: any" : `Endpoint: node {${to}}`]),
    ...(reads === undefined ? [] : [`Reads: ${reads}`]),
    ...(retry === undefined ? [] : [`Retry: ${retry ? "on" : "off"}`]),
  ];
  const request = operation === "put" ? `Put \`${key} = ${value}\`` : `Get \`${key}\``;
  return options.length === 0 ? `${request}.` : `${request} with ${options.join(" and ")}.`;
}

/** Returns true for the request that opens a session, which precedes the first retried write. */
export function opensSession({ write, intent }: RequestView): boolean {
  return write && (intent?.writes.length ?? 0) === 0;
}

function isInMinority(nodeId: number, view: ClusterView): boolean {
  const ids = view.nodes.map((node) => node.nodeId);
  const group = partitionGroups(ids, view.links).find((each) => each.includes(nodeId)) ?? [];
  return !isMajority(group, votersOf(view));
}

/** Explains how the form's contents differed from the expected ones, or returns null. */
function formMismatchOf(
  expected: ExpectedRequest,
  request: RequestView,
  context: ConditionContext,
): RequestMismatch | null {
  const write = request.intent?.writes[0];
  const operation = write === undefined ? "get" : write.deletes ? "delete" : "put";
  if (operation !== expected.operation) {
    return {
      reason: `You sent a ${operation}, but this step needs a ${expected.operation}.`,
      advice: "Correct it and send it again.",
    };
  }
  const key = write?.key ?? request.key ?? "";
  if (key !== expected.key) {
    return {
      reason: `You used the key ${quoteUserInput(key)}, but this step needs ${quoteUserInput(expected.key)}.`,
      advice: "Correct it and send it again.",
    };
  }
  const value = write?.value ?? "";
  if (value !== expected.value) {
    return {
      reason: `You used the value ${quoteUserInput(value)}, but this step needs ${quoteUserInput(expected.value)}.`,
      advice: "Correct it and send it again.",
    };
  }
  const nodeId = endpointOf(expected, context);
  if (nodeId !== null && nodeId !== request.nodeId) {
    return {
      reason: `Your ${operation} went to node ${request.nodeId}.`,
      advice: `Set Endpoint to node ${nodeId} and send it again.`,
    };
  }
  const { reads = "linearizable" } = expected;
  if (operation === "get" && (request.serializable === true) !== (reads === "serializable")) {
    return {
      reason: `Your get was not ${reads}.`,
      advice: `Set Reads to ${reads} and send it again.`,
    };
  }
  if (expected.retry === true && !hasSession(request, context.view)) {
    return {
      reason: "Your put was sent without retries.",
      advice: "Set Retry to on and send it again.",
    };
  }
  return null;
}

/** Returns true if a session was opened before the request was sent. */
function hasSession(request: RequestView, view: ClusterView): boolean {
  const requests = [...view.requests.values()];
  return requests.slice(0, requests.indexOf(request)).some(opensSession);
}

function mismatchOf(
  expected: ExpectedRequest,
  request: RequestView,
  context: TaskContext,
): RequestMismatch | null {
  const formMismatch = formMismatchOf(expected, request, context);
  if (formMismatch !== null) return formMismatch;
  const { operation, response } = expected;
  const outcome = requestOutcomeOf(request, context);
  if (
    context.earlyRequestIds.includes(request.requestId) ||
    (request.outcome === "ok" && response !== undefined)
  ) {
    return {
      reason: `Your ${operation} came too early.`,
      advice: "Do the items above it first, then send it again.",
    };
  }
  if (request.isCanceled) {
    const reason = `The client stopped waiting for the response to your ${operation}.`;
    return response === undefined ? { reason, advice: "Send it again." } : null;
  }
  const isRefused = outcome === "failed" && response !== "no-success";
  if (isRefused || (outcome === "unknown" && response === undefined)) {
    return { reason: `Your ${operation} did not succeed.`, advice: "Send it again." };
  }
  const { nodeId, forwardedTo } = request;
  const isLost = forwardedTo !== null && context.view.links.get(linkKey(nodeId, forwardedTo))?.cut;
  if (isLost === true && outcome === null && response === undefined && operation === "put") {
    return {
      reason: `Your put was forwarded to node ${forwardedTo}, which is cut off.`,
      advice: "Send it again.",
    };
  }
  const isAnyEndpoint = endpointOf(expected, context) === null;
  if (outcome !== "ok" && isAnyEndpoint && isInMinority(request.nodeId, context.view)) {
    return {
      reason: `Your ${operation} went to node ${request.nodeId}, which is cut off.`,
      advice: "Choose another Endpoint and send it again.",
    };
  }
  return null;
}

function requestTask(expected: ExpectedRequest): Task {
  return {
    text: instructionOf(expected),
    needs: [
      expected.operation,
      ...(["reads", "retry"] as const).filter((option) => option in expected),
    ],
    isDone(context) {
      const request = requestsOfStep(context).findLast((each) =>
        // A retried write starts only after its session has opened.
        opensSession(each)
          ? expected.retry === true && each.outcome === null
          : mismatchOf(expected, each, context) === null,
      );
      return bindName(request && { kind: "request", requestId: request.requestId }, expected.as);
    },
    moves: (context) => [act({ kind: "request", request: requestOf(expected, context) })],
    control: (context) => ({ kind: "request", request: formOf(expected, context) }),
    request: {
      operation: expected.operation,
      key: expected.key,
      finishedIds: (context) =>
        requestsOfStep(context)
          .filter((each) => expected.inAnyOrder !== true && each.outcome !== null)
          .filter((each) => formMismatchOf(expected, each, context) === null)
          .map(({ requestId }) => requestId),
      mismatchOf: (requestId, context) =>
        mismatchOf(expected, context.view.requests.get(requestId)!, context),
    },
  };
}

export function put(key: string, value: string, options: Omit<RequestOptions, "reads"> = {}): Task {
  return requestTask({ operation: "put", key, value, ...options });
}

export function get(key: string, options: Omit<RequestOptions, "retry"> = {}): Task {
  return requestTask({ operation: "get", key, value: "", ...options });
}

/** Puts a key in the name of a lock's client, with the fencing token that is bound to `token`. */
export function fencedPut(client: string, key: string, value: string, token: string): Task {
  const button = `Write as ${client}`;
  const expected = { operation: "put", key, value } as const;
  return {
    text: `${client} puts \`${key} = ${value}\` with token {${token}}.`,
    button,
    isDone: holds(({ view, start }) =>
      [...view.requests.values()].some(
        ({ requestId, intent, txnSucceeded }) =>
          !start.requests.has(requestId) &&
          txnSucceeded !== undefined &&
          intent?.conditional === true &&
          intent.writes.some((write) => write.key === key && write.value === value),
      ),
    ),
    moves(context) {
      const { key: lockKey, revision } = bindingOf(token, "token", context.names);
      const fence = { key: lockKey, revision };
      return [act({ kind: "request", request: { ...requestOf(expected, context), fence } })];
    },
    control: () => ({ kind: "lesson", name: button }),
    needsTime: true,
    request: {
      operation: "put",
      key,
      finishedIds: () => [],
      mismatchOf: () => ({ reason: "The form sends no token.", advice: `Press ${button}.` }),
    },
  };
}
