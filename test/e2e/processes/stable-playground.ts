/** A playground whose nodes hold an election only when the test asks for one. */
import { Client, credentials } from "@grpc/grpc-js";
import { Elections, fireTimer, STABLE_TIMING } from "./elections.ts";
import { startPlayground, type NodeStatus, type Playground } from "./playground.ts";

/** `leader` and `close` reject after an unexpected change of term. See `Elections`. */
export interface StablePlayground extends Playground {
  /** Holds an election, unless one of the running nodes outside `except` is the leader. */
  electLeader(except?: readonly string[]): Promise<NodeStatus>;
  /** Waits for the next leader after a leadership transfer, or after the test made a node campaign. */
  successor(except?: readonly string[]): Promise<NodeStatus>;
  allowElections(): void;
}

export async function startStablePlayground(args: readonly string[]): Promise<StablePlayground> {
  let elections: Elections;
  const timing = ["--node-timing", JSON.stringify(STABLE_TIMING)];
  const playground = await startPlayground([...args, ...timing], (starting) => {
    elections = electionsOf(starting);
    return elections.elect();
  });
  const waitFor =
    (method: "leader" | "elect" | "successor") =>
    async (except: readonly string[] = []): Promise<NodeStatus> =>
      statusOf(playground, await elections[method](except.map(Number)));
  return {
    ...playground,
    leader: waitFor("leader"),
    electLeader: waitFor("elect"),
    successor: waitFor("successor"),
    allowElections: () => elections.allow(),
    async close() {
      try {
        if (playground.running.child.killed) return;
        elections.checkTerms((await playground.nodes()).map(({ term }) => Number(term ?? 0)));
      } finally {
        await playground.close();
      }
    },
  };
}

function electionsOf(playground: Playground): Elections {
  return new Elections({
    async states(except) {
      const nodes = await playground.nodes();
      if (nodes.some(({ health }) => health === "HEALTH_STARTING")) return [];
      return nodes
        .filter(({ id, health }) => health === "HEALTH_RUNNING" && !except.includes(Number(id)))
        .map(({ id, term = "0", leaderId = "0" }) => ({
          id: Number(id),
          term: Number(term),
          leaderId: Number(leaderId),
        }));
    },
    // The playground's own Step RPC requires frozen time.
    async fireTimer(id) {
      const { address } = await statusOf(playground, id);
      const client = new Client(address, credentials.createInsecure());
      await fireTimer(client).finally(() => client.close());
    },
  });
}

async function statusOf(playground: Playground, nodeId: number): Promise<NodeStatus> {
  const status = (await playground.nodes()).find(({ id }) => id === String(nodeId));
  if (status === undefined) throw new Error(`expected node ${nodeId} to exist, found none`);
  return status;
}
