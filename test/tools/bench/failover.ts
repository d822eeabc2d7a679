/** Measures failover time, from SIGKILL of the leader to the next acknowledged write. */
import type { Client } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { ELECTION_TIMEOUT_MS_MAX, type TestCluster } from "../../e2e/processes/cluster.ts";

export interface Failover {
  /** The failover time of each trial. */
  readonly gapsMs: readonly number[];
  readonly electionTimeoutMsMax: number;
}

const TIMES = 10;
/**
 * The interval between write attempts. They overlap, because a single write could block until its
 * deadline and inflate the result.
 */
const ASK_EVERY_MS = 10;
const GIVE_UP_MS = 20_000;

/**
 * Measures failover with the default real-time settings. Each killed node restarts before the next
 * trial.
 */
export async function measureFailover(
  cluster: TestCluster,
  say: (line: string) => void,
): Promise<Failover> {
  const gapsMs: number[] = [];
  for (let time = 0; time < TIMES; time += 1) {
    const leader = await cluster.leader();
    const others = cluster.members.filter((member) => member !== leader);
    const killedAt = performance.now();
    leader.process?.child.kill("SIGKILL");
    const clients = others.map(({ client }) => client);
    gapsMs.push((await nextWrite(clients, time)) - killedAt);
    await cluster.kill(leader.id);
    cluster.start(leader.id);
    await cluster.leader();
  }
  say(
    `failover: SIGKILL of the leader to the next acknowledged write: ` +
      `${gapsMs.map((gap) => gap.toFixed(0)).join(", ")} ms ` +
      `(longest election timeout ${ELECTION_TIMEOUT_MS_MAX} ms)`,
  );
  return { gapsMs, electionTimeoutMsMax: ELECTION_TIMEOUT_MS_MAX };
}

/**
 * Sends a write to every surviving node every few milliseconds, and returns the time of the first
 * acknowledgement.
 */
function nextWrite(clients: readonly Client[], time: number): Promise<number> {
  const key = new TextEncoder().encode("failover");
  const value = new TextEncoder().encode(`after kill ${time}`);
  return new Promise((resolve, reject) => {
    const ask = async (client: Client): Promise<void> => {
      const deadline = Date.now() + GIVE_UP_MS;
      try {
        await callUnary(client, KV.method.put, { key, value }, { deadline });
        clearInterval(asking);
        clearTimeout(givingUp);
        resolve(performance.now());
      } catch {
        // No leader has been elected yet, or the write was forwarded to the leader that was killed.
      }
    };
    const asking = setInterval(() => {
      for (const client of clients) void ask(client);
    }, ASK_EVERY_MS);
    const givingUp = setTimeout(() => {
      clearInterval(asking);
      reject(new Error(`expected a write to be acknowledged within ${GIVE_UP_MS} ms of the kill`));
    }, GIVE_UP_MS);
  });
}
