/** A cluster of real nodes that holds an election only when the test asks for one. */
import { callUnary } from "@raftarium/grpc";
import { Maintenance } from "@raftarium/protocol/etcd";
import { startCluster, type Member, type TestCluster } from "./cluster.ts";
import { CONTROL_TOKEN, Elections, fireTimer, STABLE_TIMING, type NodeState } from "./elections.ts";

/** `leader` and `close` reject after an unexpected change of term. See `Elections`. */
export interface StableCluster extends TestCluster {
  leader(except?: readonly number[]): Promise<Member>;
  /** Holds an election, unless one of the running nodes outside `except` is the leader. */
  electLeader(except?: readonly number[]): Promise<Member>;
  /** Waits for the next leader after a leadership transfer. */
  successor(except?: readonly number[]): Promise<Member>;
  allowElections(): void;
}

interface NodeSettings {
  readonly timing?: object;
  readonly [key: string]: unknown;
}

/** Like `startCluster`, but resolves once the nodes have a leader. */
export async function startStableCluster(
  count: number,
  settings: NodeSettings | ((id: number) => NodeSettings) = {},
  directory?: string,
): Promise<StableCluster> {
  const settingsOf = (id: number): NodeSettings => {
    const own = typeof settings === "function" ? settings(id) : settings;
    const attach = { token: CONTROL_TOKEN, control: true };
    return { ...own, attach, timing: { ...STABLE_TIMING, ...own.timing } };
  };
  const cluster = await startCluster(count, settingsOf, directory);
  const { members } = cluster;
  const elections = new Elections({
    states: (except) =>
      Promise.all(
        members.filter(({ id, process }) => process !== null && !except.includes(id)).map(stateOf),
      ),
    fireTimer: (id) => fireTimer(cluster.member(id).client),
  });
  try {
    await elections.elect();
  } catch (error) {
    await cluster.close();
    throw error;
  }
  return {
    ...cluster,
    leader: async (except) => cluster.member(await elections.leader(except)),
    electLeader: async (except) => cluster.member(await elections.elect(except)),
    successor: async (except) => cluster.member(await elections.successor(except)),
    allowElections: () => elections.allow(),
    async close() {
      const terms = members.flatMap(loggedTerms);
      // A graceful shutdown would wait for a leadership transfer.
      await Promise.all(members.map(({ id }) => cluster.kill(id)));
      await cluster.close();
      elections.checkTerms(terms);
    },
  };
}

async function stateOf({ id, client }: Member): Promise<NodeState> {
  const deadline = Date.now() + STABLE_TIMING.requestTimeoutMs;
  const { raftTerm, leader } = await callUnary(client, Maintenance.method.status, {}, { deadline });
  return { id, term: Number(raftTerm), leaderId: Number(leader) };
}

/** Reads terms from the log, which also works for a node that no longer responds. */
function loggedTerms({ process }: Member): number[] {
  return (process?.output().match(/(?<="term":)\d+/g) ?? []).map(Number);
}
