/**
 * Client for a host's agent (`raftarium agent`), which controls the node processes that it started.
 */
import {
  Code,
  ConnectError,
  createClient,
  type Client,
  type Interceptor,
} from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { createIdentityCheck, type CertificateFiles } from "@raftarium/grpc/tls";
import type { Health } from "@raftarium/observer";
import { healths } from "@raftarium/protocol";
import { isLoopback, splitAddress } from "@raftarium/server/base/address";
import { outcomeOf } from "@raftarium/client";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { START_MS_MAX } from "../agent/options.ts";
import { failedPrecondition } from "../base/errors.ts";
import type { ProcessAction } from "./manual-commands.ts";

export interface AgentCredentials {
  readonly agentToken?: string | undefined;
  /** The files with the CA that signed the agent's certificate. */
  readonly certificates?: CertificateFiles | undefined;
}

/** The timeout of a process action. For a start, it is added to the agent's own timeout. */
const ACTION_MS_MAX = 60_000;
const PROBE_MS_MAX = 2_000;

const CALLS = {
  start: "restartNode",
  crash: "crashNode",
  pause: "pauseNode",
  resume: "resumeNode",
  stop: "stopNode",
} as const satisfies Record<ProcessAction, keyof Client<typeof PlaygroundService>>;

export interface AgentClient {
  perform(action: ProcessAction, nodeId: number): Promise<void>;
  /**
   * Returns the health of a process according to the agent, or undefined if the agent does not
   * respond.
   */
  healthOf(nodeId: number): Promise<Health | undefined>;
  /** Returns true if the agent runs a node with this id at the port of the node's address. */
  runs(nodeId: number): Promise<boolean>;
}

/**
 * Creates a client for the agent that started a node.
 *
 * @param endpoint the agent's scheme and port as the node reports them, such as `https:7090`.
 * @param address the node's address. The agent runs on the same host.
 */
export function createAgentClient(
  endpoint: string,
  address: string,
  access: AgentCredentials,
): AgentClient {
  const [scheme = "", port = ""] = endpoint.split(":");
  const { host } = splitAddress(address);
  const baseUrl = `${scheme}://${address.slice(0, address.lastIndexOf(":"))}:${port}`;
  const { agentToken, certificates } = access;
  const addToken: Interceptor = (next) => (request) => {
    if (agentToken !== undefined) request.header.set("authorization", `Bearer ${agentToken}`);
    return next(request);
  };
  const checkServerIdentity = createIdentityCheck(host);
  // Send the token only over HTTPS or loopback, so that it never crosses a network in plain text.
  const interceptors = scheme === "https" || isLoopback(host) ? [addToken] : [];
  // Each call has its own connection, which uses the current contents of the CA file.
  const connect = (): Client<typeof PlaygroundService> => {
    const nodeOptions = { agent: false, checkServerIdentity, ...certificates?.texts };
    const transport = createConnectTransport({
      baseUrl,
      httpVersion: "1.1",
      interceptors,
      nodeOptions,
    });
    return createClient(PlaygroundService, transport);
  };
  async function findNode(nodeId: number) {
    const response = connect().getCluster({}, { timeoutMs: PROBE_MS_MAX });
    const { nodes } = await response.catch(() => ({ nodes: [] }));
    return nodes.find(({ id }) => id === BigInt(nodeId));
  }
  return {
    async perform(action, nodeId) {
      const request = { nodeId: BigInt(nodeId) };
      const timeoutMs = ACTION_MS_MAX + (action === "start" ? START_MS_MAX : 0);
      try {
        await connect()[CALLS[action]](request, { timeoutMs });
      } catch (reason) {
        const error = ConnectError.from(reason);
        const failure = `cannot ${action} node ${nodeId} through the agent at ${baseUrl}`;
        if (error.code === Code.PermissionDenied) {
          const found = agentToken === undefined ? "none" : "one that it rejects";
          throw failedPrecondition(
            `${failure}: expected the agent's token in --agent-token-file, got ${found}`,
          );
        }
        const outcome = { [OUTCOME_HEADER]: outcomeOf(error) };
        throw new ConnectError(`${failure}: ${error.rawMessage}`, Code.Unavailable, outcome);
      }
    },
    async healthOf(nodeId) {
      const node = await findNode(nodeId);
      return node && (healths.fromWire(node.health) ?? undefined);
    },
    async runs(nodeId) {
      const node = await findNode(nodeId);
      return node !== undefined && splitAddress(node.address).port === splitAddress(address).port;
    },
  };
}
