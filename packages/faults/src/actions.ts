/**
 * Defines the RPC name, description and validation of each action. Actions that take only a node id
 * are listed in node-actions.ts, and host faults have descriptors.
 */
import { bytesOf, labelOf, pluralize } from "@raftarium/bytes";
import type { NodeId } from "@raftarium/raft";
import { setsOnlyElections, type HostFaultKind } from "@raftarium/observer";
import type {
  ActionKind,
  ActionOf,
  RpcAction,
  ClientRequest,
  ClusterAction,
  LongLivedClient,
  ManualStep,
} from "./action.ts";
import { CLIENT_FAULT_DESCRIPTIONS } from "./client-faults.ts";
import { throwFaultError } from "./fault-error.ts";
import {
  isFaulty,
  validateNumberInRange,
  validateLink,
  validateNodeId,
  validatePartition,
} from "./link.ts";
import { NODE_ACTIONS, isNodeAction, type NodeActionKind } from "./node-actions.ts";
import { validateSites } from "./sites.ts";
import { validateTiming } from "./timing.ts";
import {
  hostFaultOf,
  hostFaultRpcName,
  isHostFault,
  validateHostFault,
  type HostFaultAction,
} from "./host-faults.ts";

interface ActionDefinition<Action> {
  /**
   * The PlaygroundService RPC that applies the action to a live cluster. Its request has the
   * action's fields.
   */
  readonly call?: string;
  /** Returns a short description of the action, such as "put fruit = pear". */
  readonly describe: (action: Action) => string;
  /**
   * Throws FaultError if the action is invalid. Does not check whether the action would have an
   * effect.
   */
  readonly check: (action: Action, nodeIds: readonly NodeId[]) => void;
}

export const REQUESTS_PER_SECOND_MAX = 100_000;
const REQUEST_ID = /^[\w.-]{1,100}$/u;

const CLIENT_ID_LENGTH_MAX = 200;
const CLIENT_NAME = /^[^\p{C}]{0,60}$/u;
const LEASE_ID = /^-?[\da-f]{1,16}$/iu;

const isHostFaultKind = (kind: ActionKind): kind is HostFaultKind => isHostFault({ kind });
const noValidation = (): void => undefined;

function nodeActionDefinition(kind: NodeActionKind): ActionDefinition<{ readonly nodeId: NodeId }> {
  const { verb, call } = NODE_ACTIONS[kind];
  const describe = ({ nodeId }: { readonly nodeId: NodeId }) => `${verb} node ${nodeId}`;
  return {
    call,
    describe,
    check: (action, ids) => validateNodeId(describe(action), action.nodeId, ids),
  };
}

const HOST_FAULT_ACTION: ActionDefinition<HostFaultAction> = {
  describe(action) {
    const [fault, parameters] = hostFaultOf(action);
    return `${fault.verb(parameters)} the ${action.kind} of node ${action.nodeId}`;
  },
  check(action, nodeIds) {
    const operation = `set the ${action.kind} of node ${action.nodeId}`;
    validateNodeId(operation, action.nodeId, nodeIds);
    validateHostFault(operation, ...hostFaultOf(action));
  },
};

const ACTIONS = {
  "add-node": { call: "addNode", describe: () => "add a node", check: noValidation },
  heal: { call: "heal", describe: () => "heal all links", check: noValidation },
  link: {
    call: "setLink",
    describe({ link }) {
      const where = `the link from ${link.source} to ${link.target}`;
      if (!isFaulty(link)) return `heal ${where}`;
      return `${link.cut ? "cut" : "disturb"} ${where}`;
    },
    check: ({ link }, nodeIds) => validateLink(link, nodeIds),
  },
  links: {
    call: "setLinks",
    describe({ links }) {
      const what = links.every(({ cut }) => cut) ? "cut" : "change";
      const isTwoWay = links.every(({ source, target }) =>
        links.some((other) => other.source === target && other.target === source),
      );
      const count = isTwoWay ? links.length / 2 : links.length;
      return `${what} ${pluralize(count, isTwoWay ? "link" : "one-way link")}`;
    },
    check: ({ links }, nodeIds) => links.forEach((link) => validateLink(link, nodeIds)),
  },
  partition: {
    call: "partition",
    describe({ groups }) {
      const alone = groups.length === 2 ? groups.find((group) => group.length === 1) : undefined;
      if (alone !== undefined) return `cut off node ${alone[0]}`;
      return `part ${groups.map((group) => group.join(", ")).join(" | ")}`;
    },
    check: ({ groups }, nodeIds) => validatePartition(groups, nodeIds),
  },
  sites: {
    call: "setSites",
    describe: ({ groups }) =>
      groups.length < 2
        ? "place all nodes in one site"
        : `place the nodes in sites of ${groups.map(({ length }) => length).join(" + ")}`,
    check: validateSites,
  },
  "set-voters": {
    call: "setVoters",
    describe: ({ nodeIds }) => `let ${nodeIds.join(", ")} vote`,
    check({ nodeIds: voters }, nodeIds) {
      const what = "change who votes";
      if (voters.length === 0) throwFaultError(what, "at least one voter", "none");
      for (const nodeId of voters) validateNodeId(what, nodeId, nodeIds);
      if (new Set(voters).size < voters.length)
        throwFaultError(what, "each node once", voters.join(", "));
    },
  },
  timing: {
    call: "setTiming",
    describe: ({ timing }) =>
      setsOnlyElections(timing) ? "set the rules of elections" : "change Raft's times",
    check: ({ timing }) => validateTiming(timing),
  },
  load: {
    call: "setLoad",
    describe: ({ requestsPerSecond }) => `send ${requestsPerSecond} requests a second`,
    check({ requestsPerSecond }) {
      if (requestsPerSecond >= 0 && requestsPerSecond <= REQUESTS_PER_SECOND_MAX) return;
      const expected = `from 0 to ${REQUESTS_PER_SECOND_MAX} requests a second`;
      throwFaultError("set the load", expected, requestsPerSecond);
    },
  },
  "steady-writes": {
    call: "setSteadyWrites",
    describe: ({ running }) => `${running ? "start" : "stop"} steady writes`,
    check: noValidation,
  },
  request: {
    describe: ({ request: { operation, key, value } }) =>
      `${operation} ${labelOf(bytesOf(key))}${operation === "put" ? ` = ${labelOf(bytesOf(value))}` : ""}`,
    check: ({ request }, nodeIds) => validateRequest(request, nodeIds),
  },
  "cancel-request": { describe: () => "cancel a request", check: noValidation },
  client: {
    call: "setClient",
    describe({ client: { name, does, key } }) {
      if (does === "watch") return `let ${name} watch ${key}`;
      if (does === "lock") return `let ${name} ask for the lock ${key}`;
      return `${does === "leave" ? "end" : does} ${name}`;
    },
    check: ({ client }, nodeIds) => validateClient(client, nodeIds),
  },
  "client-fault": {
    call: "setClientFault",
    describe: ({ clientId, fault }) =>
      CLIENT_FAULT_DESCRIPTIONS[fault].replace("%", () => clientId),
    check: ({ clientId }) => validateClientId("set a client's fault", clientId),
  },
  "name-client": {
    call: "nameClient",
    describe: ({ clientId, name }) =>
      name === "" ? `remove the name of ${clientId}` : `give ${clientId} the name ${name}`,
    check({ clientId, name }) {
      validateClientId("name a client", clientId);
      if (CLIENT_NAME.test(name)) return;
      throwFaultError("name a client", "at most 60 printable characters", JSON.stringify(name));
    },
  },
  "revoke-lease": {
    call: "revokeLease",
    describe: ({ leaseId }) => `revoke lease ${leaseId}`,
    check({ leaseId }) {
      if (LEASE_ID.test(leaseId)) return;
      throwFaultError("revoke a lease", "an id of 1 to 16 hexadecimal digits", leaseId || "none");
    },
  },
  compact: {
    call: "compact",
    describe: ({ revision }) =>
      revision === 0 ? "compact the history" : `compact the history at revision ${revision}`,
    check({ revision }) {
      if (Number.isSafeInteger(revision) && revision >= 0) return;
      throwFaultError("compact the history", "a revision of 0 or more", revision);
    },
  },
  step: {
    call: "step",
    describe({ step }) {
      if (step.what === "next") return "take one step";
      if (step.what === "fire-timer") return `end the timer of node ${step.nodeId}`;
      return `${step.what} a message of node ${step.messageId.source}`;
    },
    check: ({ step }, nodeIds) => validateStep(step, nodeIds),
  },
} as const satisfies {
  readonly [Kind in Exclude<ActionKind, NodeActionKind | HostFaultKind>]: ActionDefinition<
    ActionOf<Kind>
  >;
};

/**
 * Returns the definition for an action's kind. The cast is safe because the kind selects the
 * definition.
 */
function definitionOf({ kind }: ClusterAction): ActionDefinition<ClusterAction> {
  if (isHostFaultKind(kind)) return HOST_FAULT_ACTION as ActionDefinition<ClusterAction>;
  const found = isNodeAction(kind) ? nodeActionDefinition(kind) : ACTIONS[kind];
  return found as ActionDefinition<ClusterAction>;
}

export function rpcNameOf(kind: RpcAction["kind"]) {
  if (isHostFaultKind(kind)) return hostFaultRpcName(kind);
  return isNodeAction(kind) ? NODE_ACTIONS[kind].call : ACTIONS[kind].call;
}

/**
 * Returns a short description of an action, such as "crash node 1" or "cut the link from 1 to 2".
 */
export function formatAction(action: ClusterAction): string {
  return definitionOf(action).describe(action);
}

/**
 * Throws FaultError if the action is invalid. Does not check whether the action would have an
 * effect.
 */
export function validateAction(action: ClusterAction, nodeIds: Iterable<NodeId>): void {
  definitionOf(action).check(action, [...nodeIds]);
}

function validateRequest(request: ClientRequest, nodeIds: readonly NodeId[]): void {
  if (request.fence !== undefined && (request.operation !== "put" || request.once)) {
    throwFaultError("send a fencing token", "a put without retries", "another request");
  }
  const { operation, key, nodeId, requestId, timeoutMs } = request;
  const what = `${operation} ${key}`;
  if (key === "") throwFaultError(operation, "a key", "none");
  if (nodeId !== null) validateNodeId(what, nodeId, nodeIds);
  validateNumberInRange(what, "timeoutMs", timeoutMs, Number.MAX_VALUE);
  if (!REQUEST_ID.test(requestId)) {
    throwFaultError(what, "requestId of 1 to 100 letters, digits, dots and dashes", requestId);
  }
}

function validateClient(
  { name, does, key, nodeId }: LongLivedClient,
  nodeIds: readonly NodeId[],
): void {
  const what = `${does} as ${name}`;
  if (!REQUEST_ID.test(name))
    throwFaultError(what, "a name of 1 to 100 letters, digits, dots and dashes", name);
  if ((does === "watch" || does === "lock") && key === "") throwFaultError(what, "a key", "none");
  if (nodeId !== null) validateNodeId(what, nodeId, nodeIds);
}

function validateClientId(what: string, clientId: string): void {
  if (clientId.length > 0 && clientId.length <= CLIENT_ID_LENGTH_MAX) return;
  const expected = `a client id or name of 1 to ${CLIENT_ID_LENGTH_MAX} characters`;
  throwFaultError(what, expected, `${clientId.length} characters`);
}

function validateStep(step: ManualStep, nodeIds: readonly NodeId[]): void {
  if (step.what === "next") return;
  if (step.what === "fire-timer") {
    validateNodeId(`fire the timer of node ${step.nodeId}`, step.nodeId, nodeIds);
    return;
  }
  const { source, incarnation, sequence } = step.messageId;
  if ([source, incarnation, sequence].every(Number.isSafeInteger)) return;
  throwFaultError(`${step.what} a message`, "its id", `${source}.${incarnation}.${sequence}`);
}
