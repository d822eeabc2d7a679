/** The agent of a machine (`raftarium agent`), which has a hand on the processes that it started. */
import { ConnectError, createClient, type Client, type Interceptor } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import type { Health } from "@raftarium/observer";
import { healths } from "@raftarium/protocol";
import { readCertificates } from "@raftarium/system/bounded-files";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { failed } from "../base/errors.ts";
import type { HandAction } from "./hand-commands.ts";

export interface AgentAccess {
  readonly agentToken?: string | undefined;
  /** The CA that signed its certificate. */
  readonly cacert?: string | undefined;
}

/** Ending may take 3 s, and a start a while. */
const ACT_MS_MAX = 60_000;
const LOOK_MS_MAX = 2_000;

const CALLS = {
  start: "restartNode",
  crash: "crashNode",
  pause: "pauseNode",
  resume: "resumeNode",
  stop: "stopNode",
} as const satisfies Record<HandAction, keyof Client<typeof PlaygroundService>>;

export interface AgentLink {
  act(action: HandAction, nodeId: number): Promise<void>;
  /** How the agent finds the process; undefined: it gives no answer. */
  healthOf(nodeId: number): Promise<Health | undefined>;
}

/**
 * @param place as a node reports it: `https:7090`
 * @param address of that node, whose machine is the agent's, too
 */
export function linkToAgent(place: string, address: string, access: AgentAccess): AgentLink {
  const [scheme = "", port = ""] = place.split(":");
  const baseUrl = `${scheme}://${address.slice(0, address.lastIndexOf(":"))}:${port}`;
  const { agentToken, cacert } = access;
  const showToken: Interceptor = (next) => (request) => {
    // Never without TLS, by which it is certain who gets it, but to this machine itself.
    if (agentToken !== undefined) request.header.set("authorization", `Bearer ${agentToken}`);
    return next(request);
  };
  const transport = createConnectTransport({
    baseUrl,
    httpVersion: "1.1",
    interceptors: scheme === "https" ? [showToken] : [],
    nodeOptions: { agent: false, ...(cacert !== undefined && { ca: readCertificates(cacert) }) },
  });
  const agent = createClient(PlaygroundService, transport);
  return {
    async act(action, nodeId) {
      const request = { nodeId: BigInt(nodeId) };
      try {
        await agent[CALLS[action]](request, { timeoutMs: ACT_MS_MAX });
      } catch (error) {
        const { rawMessage } = ConnectError.from(error);
        throw failed(`cannot ${action} node ${nodeId} by the agent at ${baseUrl}: ${rawMessage}`);
      }
    },
    async healthOf(nodeId) {
      const look = agent.getCluster({}, { timeoutMs: LOOK_MS_MAX });
      const { nodes } = await look.catch(() => ({ nodes: [] }));
      const found = nodes.find(({ id }) => id === BigInt(nodeId));
      return found && (healths.fromWire(found.health) ?? undefined);
    },
  };
}
