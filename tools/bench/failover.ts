/** Measures failover time, from SIGKILL of the leader to the next acknowledged write. */
import type { Client } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { ELECTION_TIMEOUT_MS_MAX, type TestCluster } from "../../test/e2e/processes/cluster.ts";

export interface Failover {
  /** The failover time of each trial. */
  readonly gapsMs: readonly number[];
  readonly electionTimeoutMsMax: number;
}

const TRIALS = 10;
/**
 * The interval between write attempts. Attempts overlap, because waiting for one write could block
 * until its deadline and inflate the measured failover time.
 */
const WRITE_INTERVAL_MS = 10;
const TIMEOUT_MS = 20_000;

/**
 * Measures failover with the default real-time settings. Each killed node restarts before the next
 * trial.
 */
export async function measureFailover(
  cluster: TestCluster,
  log: (line: string) => void,
): Promise<Failover> {
  const gapsMs: number[] = [];
  for (let trial = 0; trial < TRIALS; trial += 1) {
    const leader = await cluster.leader();
    const others = cluster.members.filter((member) => member !== leader);
    const killedAt = performance.now();
    leader.process?.child.kill("SIGKILL");
    const clients = others.map(({ client }) => client);
    gapsMs.push((await nextWrite(clients, trial)) - killedAt);
    await cluster.kill(leader.id);
    cluster.start(leader.id);
    await cluster.leader();
  }
  log(
    `failover: SIGKILL of the leader to the next acknowledged write: ` +
      `${gapsMs.map((gap) => gap.toFixed(0)).join(", ")} ms ` +
      `(longest election timeout ${ELECTION_TIMEOUT_MS_MAX} ms)`,
  );
  return { gapsMs, electionTimeoutMsMax: ELECTION_TIMEOUT_MS_MAX };
}

/**
 * Sends a write to every surviving node every few milliseconds, and returns the time of the first
 * acknowledgment.
 */
function nextWrite(clients: readonly Client[], trial: number): Promise<number> {
  const key = new TextEncoder().encode("failover");
  const value = new TextEncoder().encode(`after kill ${trial}`);
  return new Promise((resolve, reject) => {
    const tryWrite = async (client: Client): Promise<void> => {
      const deadline = Date.now() + TIMEOUT_MS;
      try {
        await callUnary(client, KV.method.put, { key, value }, { deadline });
        clearInterval(writeTimer);
        clearTimeout(timeoutTimer);
        resolve(performance.now());
      } catch {
        // Ignore the error: either no leader has been elected yet, or the write was forwarded to
        // the killed leader.
      }
    };
    const writeTimer = setInterval(() => {
      for (const client of clients) void tryWrite(client);
    }, WRITE_INTERVAL_MS);
    const timeoutTimer = setTimeout(() => {
      clearInterval(writeTimer);
      reject(new Error(`expected a write to be acknowledged within ${TIMEOUT_MS} ms of the kill`));
    }, TIMEOUT_MS);
  });
}
