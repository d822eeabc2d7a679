/** Starts the playground as a child process and calls its services with JSON over HTTP. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { ClusterView, Observation } from "@raftarium/observer";
import { viewOf } from "@raftarium/observer/testing";
import { consecutiveFreePorts } from "@raftarium/supervisor";
import {
  stopChildProcess,
  eventually,
  startChildProcess,
  retryOn,
  CONNECTION_FAILED,
  type RunningProcess,
} from "./spawn.ts";

export interface NodeStatus {
  readonly id: string;
  readonly address: string;
  readonly pid?: number;
  readonly incarnation?: string;
  readonly health: string;
  readonly role?: string;
  readonly term?: string;
  readonly leaderId?: string;
  readonly commitIndex?: string;
  readonly appliedIndex?: string;
  readonly lastIndex?: string;
}

/** A client for the nodes' key-value API, in the JSON form that the playground proxies. */
export interface KeyValueClient {
  /**
   * Calls one etcdserverpb.KV RPC with a JSON body. Throws `RpcError` on an error response; any
   * other error means that the connection failed.
   */
  kv<Result = object>(method: string, body: object, options?: RequestOptions): Promise<Result>;
}

export interface RequestOptions {
  /** The node that receives the request. Defaults to the leader. */
  readonly nodeId?: string | undefined;
  readonly timeoutMs?: number;
}

export interface Playground extends KeyValueClient {
  readonly url: string;
  readonly running: RunningProcess;
  /**
   * Calls one PlaygroundService RPC with a Connect JSON body. Throws `RpcError` on an error
   * response.
   */
  call<Result = object>(method: string, body?: object, timeoutMs?: number): Promise<Result>;
  nodes(): Promise<readonly NodeStatus[]>;
  /** Waits for a leader that a majority of the nodes follow and whose id is not in `except`. */
  leader(except?: readonly string[]): Promise<NodeStatus>;
  put(key: string, value: string, nodeId?: string): Promise<void>;
  /** Reads a key linearizably. Returns null if the key does not exist. */
  get(key: string, nodeId?: string): Promise<string | null>;
  /** Returns all observations that the playground has recorded so far. */
  recorded(): Promise<readonly Observation[]>;
  /** Returns the cluster view that the web UI would currently show. */
  view(): Promise<ClusterView>;
  /** Returns the invariant violations that the playground has detected. */
  violations(): Promise<readonly string[]>;
  close(): Promise<void>;
}

/** An error response to an RPC. */
export class RpcError extends Error {
  override readonly name = "RpcError";
  /** `fail` if the request definitely had no effect and never will, otherwise `unknown`. */
  readonly outcome: "fail" | "unknown";

  /** @param outcome the raftarium-outcome header, which nodes set and the playground does not. */
  constructor(path: string, code: string, message: string, outcome: string | null) {
    super(`${path}: ${code}: ${message}`);
    // The playground uses these codes for requests that it rejects without forwarding them to a
    // node.
    const notForwarded =
      outcome === null && (code === "invalid_argument" || code === "failed_precondition");
    this.outcome = notForwarded || outcome === "failed" ? "fail" : "unknown";
  }
}

const REQUEST_TIMEOUT_MS = 60_000;
const READY = /^Raftarium is ready at (http:\S+)$/m;

const root = join(import.meta.dirname, "../../..");
/** The end-to-end tests share a bundle. The smoke test and the tools start the sources. */
export const PLAYGROUND_PROGRAM =
  process.env["BUILT_PLAYGROUND"] ?? join(root, "apps/playground/src/main.ts");
/** The startup timeout. It is long because the playground may have to build the web UI first. */
const READY_MS_MAX = 200_000;
/**
 * The number of ports to reserve: one for the web UI, up to nine for nodes, and spares for
 * replacement nodes.
 */
const PORT_COUNT = 20;

/**
 * Starts the playground on free ports, as `pnpm start` or `pnpm dev` would, and waits for its ready
 * line. The nodes have production timeouts; most tests use `startStablePlayground` instead.
 *
 * @param whileStarting runs once the playground responds, which is before it has a leader.
 */
export async function startPlayground(
  args: readonly string[] = [],
  whileStarting?: (playground: Playground) => Promise<unknown>,
): Promise<Playground> {
  const port = args.includes("--port")
    ? args[args.indexOf("--port") + 1]!
    : String(await consecutiveFreePorts(PORT_COUNT));
  // Give the playground its own session, like a terminal, so that tests do not starve its nodes.
  const running = startChildProcess(
    process.execPath,
    [PLAYGROUND_PROGRAM, "--port", port, ...args],
    undefined,
    undefined,
    true,
  );
  const prepare = async (): Promise<void> => {
    if (whileStarting === undefined) return;
    const starting = playgroundAt(`http://localhost:${port}`, running);
    const isServing = async () => (await fetch(starting.url, { method: "HEAD" })).status !== 503;
    await retryOn(CONNECTION_FAILED, "the playground to listen", isServing, READY_MS_MAX);
    await whileStarting(starting);
  };
  const [playground] = await Promise.all([playgroundOf(running), prepare()]).catch(
    async (error: unknown) => {
      await stopChildProcess(running);
      throw error;
    },
  );
  return {
    ...playground,
    async close() {
      await playground.close();
      // Delete the data that the playground keeps for its next start on the same port.
      const directory = join(root, ".raftarium", new URL(playground.url).port);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/**
 * Waits for the ready line of a playground process that the caller started, and returns a client
 * for it.
 */
export async function playgroundOf(running: RunningProcess): Promise<Playground> {
  let url: string;
  try {
    const ready = () => READY.exec(running.output())?.[1];
    const ended = running.ended.then((exitStatus) => {
      throw new Error(`the playground exited (${exitStatus})`);
    });
    url = await Promise.race([
      eventually("the playground's ready line", ready, READY_MS_MAX),
      ended,
    ]);
  } catch (error) {
    await stopChildProcess(running);
    throw new Error(`${String(error)}\n${running.output()}`, { cause: error });
  }
  return playgroundAt(url, running);
}

/** Encodes text as base64, the JSON form of protobuf bytes. `textOf` decodes it. */
export const base64Of = (text: string): string => Buffer.from(text, "utf8").toString("base64");
export const textOf = (base64: string): string => Buffer.from(base64, "base64").toString("utf8");

function playgroundAt(url: string, running: RunningProcess): Playground {
  const { origin, searchParams } = new URL(url);
  const token = searchParams.get("token");
  const authorization = token === null ? {} : { authorization: `Bearer ${token}` };
  async function post<Result>(
    path: string,
    body: object,
    { nodeId, timeoutMs = REQUEST_TIMEOUT_MS }: RequestOptions = {},
  ): Promise<Result> {
    const response = await fetch(`${origin}/${path}`, {
      method: "POST",
      headers: {
        ...authorization,
        "content-type": "application/json",
        "connect-timeout-ms": String(timeoutMs),
        ...(nodeId === undefined ? {} : { "raftarium-node-id": nodeId }),
      },
      body: JSON.stringify(body),
    });
    const result = (await response.json()) as Result & { code?: string; message?: string };
    if (response.ok) return result;
    const { code = "no code", message = "" } = result;
    throw new RpcError(path, code, message, response.headers.get("raftarium-outcome"));
  }

  const playground: Playground = {
    url,
    running,
    call: (method, body = {}, timeoutMs = REQUEST_TIMEOUT_MS) =>
      post(`raftarium.playground.v1.PlaygroundService/${method}`, body, { timeoutMs }),
    async nodes() {
      const { nodes } = await playground.call<{ nodes: NodeStatus[] }>("GetCluster");
      return nodes;
    },
    leader: (except = []) =>
      eventually("a leader that a majority follows", async () => {
        const nodes = await playground.nodes();
        return nodes.find(
          (node) =>
            node.role === "ROLE_LEADER" &&
            node.health === "HEALTH_RUNNING" &&
            !except.includes(node.id) &&
            nodes.filter((other) => other.leaderId === node.id && other.term === node.term).length >
              nodes.length / 2,
        );
      }),
    kv: (method, body, options) => post(`etcdserverpb.KV/${method}`, body, options),
    async put(key, value, nodeId) {
      await playground.kv("Put", { key: base64Of(key), value: base64Of(value) }, { nodeId });
    },
    async get(key, nodeId) {
      const { kvs } = await playground.kv<{ kvs?: { value?: string }[] }>(
        "Range",
        { key: base64Of(key) },
        { nodeId },
      );
      const [found] = kvs ?? [];
      return found === undefined ? null : textOf(found.value ?? "");
    },
    async recorded() {
      const response = await fetch(`${origin}/recording.jsonl`, { headers: authorization });
      const lines = (await response.text()).split("\n").filter((line) => line !== "");
      return lines.map((line) => JSON.parse(line) as Observation);
    },
    view: async () => viewOf(await playground.recorded()),
    async violations() {
      return (await playground.recorded())
        .map(({ body }) => body)
        .filter((body) => body.kind === "invariant-violated")
        .map(({ invariant, explanation }) => `${invariant}: ${explanation}`);
    },
    close: () => stopChildProcess(running),
  };
  return playground;
}
