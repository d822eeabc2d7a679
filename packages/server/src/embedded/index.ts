/**
 * Embedded nodes, which the package publishes as `raftarium/server`. The server's code is loaded on
 * first use, so a module that only defines a state machine stays cheap to import.
 */
import type { StateMachineDefinition } from "@raftarium/state-machine";
import type {
  ByteNode,
  ByteStateMachine,
  ClusterOptions,
  EmbeddedNode,
  KvNode,
  StartOptions,
  TestCluster,
} from "./api.ts";

export type * from "./api.ts";
export { RaftError, type RaftErrorCode } from "@raftarium/services";

/** The version in `engines` of package.json, about which npm only warns. */
const REQUIRED_NODE_VERSION = "26.9";

/** Must run before the server's code is loaded, which fails obscurely on an older version. */
function checkRuntime(): void {
  const found = process.versions.node;
  if (REQUIRED_NODE_VERSION.localeCompare(found, "en", { numeric: true }) <= 0) return;
  throw new Error(
    `cannot start a node: expected Node.js ${REQUIRED_NODE_VERSION} or newer, got ${found}`,
  );
}

/**
 * Starts a node in this process. It resolves once the node is listening, which may be before a
 * leader exists. A cluster's only voter replays its log first. The node keeps the process alive until
 * it is stopped.
 *
 *     const node = await startNode({ id: 1, listen, peers, dataDir, stateMachine: counter });
 *     await node.propose({ add: 2 });
 *     await node.stop();
 *
 * It rejects, and leaves nothing open, if an option is invalid or the port or the data directory is
 * in use.
 */
export function startNode<State extends object, Command, Result, Query, Answer>(
  options: StartOptions & {
    readonly stateMachine: StateMachineDefinition<State, Command, Result, Query, Answer>;
  },
): Promise<EmbeddedNode<Command, Result, Query, Answer>>;
/** Starts a node of a byte-level state machine. */
export function startNode(
  options: StartOptions & { readonly stateMachine: ByteStateMachine },
): Promise<ByteNode>;
/** Starts a node of the key-value store, which serves etcd's API. */
export function startNode(
  options: StartOptions & { readonly stateMachine?: "kv" | undefined },
): Promise<KvNode>;
/** Starts a node of one of several definitions, or of what the module at this path exports. */
export function startNode(
  options: StartOptions & {
    readonly stateMachine: Pick<StateMachineDefinition, typeof Symbol.toStringTag> | string;
  },
): Promise<EmbeddedNode>;
export async function startNode(options: StartOptions): Promise<unknown> {
  checkRuntime();
  const { HostedNode } = await import("./node.ts");
  return HostedNode.start(options);
}

/**
 * Starts a cluster for a test, and resolves once it has a leader.
 *
 *     await using cluster = await startCluster({ nodes: 3, stateMachine: counter });
 *     await cluster.crash(await cluster.leader());
 *     await cluster.nodes[0].propose({ add: 2 });
 */
export function startCluster<State extends object, Command, Result, Query, Answer>(
  options: ClusterOptions & {
    readonly stateMachine: StateMachineDefinition<State, Command, Result, Query, Answer>;
  },
): Promise<TestCluster<EmbeddedNode<Command, Result, Query, Answer>>>;
/** Starts a test cluster of a byte-level state machine. */
export function startCluster(
  options: ClusterOptions & { readonly stateMachine: ByteStateMachine },
): Promise<TestCluster<ByteNode>>;
/** Starts a test cluster of the key-value store. Any etcd client can connect to its `endpoints`. */
export function startCluster(
  options?: ClusterOptions & { readonly stateMachine?: "kv" | undefined },
): Promise<TestCluster<KvNode>>;
/** Starts a test cluster of one of several definitions, such as two versions. */
export function startCluster(
  options: ClusterOptions & {
    readonly stateMachine: Pick<StateMachineDefinition, typeof Symbol.toStringTag>;
  },
): Promise<TestCluster<EmbeddedNode>>;
export async function startCluster(options?: ClusterOptions): Promise<unknown> {
  checkRuntime();
  const { LocalCluster } = await import("./cluster.ts");
  return LocalCluster.start(options);
}
