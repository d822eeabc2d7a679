/** Sends generated cases to a cluster, and reports what each one cost. */
import { callUnary } from "@raftarium/grpc";
import { KV } from "@raftarium/protocol/etcd";
import type { TestCluster } from "../../test/e2e/processes/cluster.ts";
import { retryOn } from "../../test/e2e/processes/spawn.ts";
import { freeSpace, isRunning, takePeakCosts, type NodeCost } from "./capped-cluster.ts";
import { INITIAL_DATA, type StressCase } from "./cases.ts";
import { sendCase, type CallOutcomeCounts } from "./send.ts";

const PUTS_PER_TXN = 100;
const SMALL_VALUE_BYTES = 100;

export interface CaseResult extends Omit<NodeCost, "term"> {
  readonly name: string;
  readonly outcomes: CallOutcomeCounts;
  readonly leaderStayed: boolean;
  /** The findings that do not depend on the speed of the host. */
  readonly failures: readonly string[];
  /** The costs that an aging case compares. */
  readonly growth?: readonly { cost: string; young: number; aged: number }[];
}

const put = (key: string, bytes: number) =>
  ({
    request: {
      case: "requestPut",
      value: { key: Buffer.from(key), value: Buffer.alloc(bytes, key) },
    },
  }) as const;

/** Stores the keys that the cases read. */
export async function storeInitialData(
  cluster: TestCluster,
  smallCount: number,
  largeCount: number,
): Promise<void> {
  const { client } = await cluster.leader();
  const write = (success: ReturnType<typeof put>[]) =>
    retryOn(/UNAVAILABLE|RESOURCE_EXHAUSTED|fetch failed/, "a write succeeds", () =>
      callUnary(client, KV.method.txn, { success }),
    );
  for (let at = 0; at < largeCount; at += 1)
    await write([put(`${INITIAL_DATA.largePrefix}${at}`, INITIAL_DATA.largeBytes)]);
  for (let from = 0; from < smallCount; from += PUTS_PER_TXN)
    await write(
      Array.from({ length: PUTS_PER_TXN }, (_, at) =>
        put(`${INITIAL_DATA.smallPrefix}${from + at}`, SMALL_VALUE_BYTES),
      ),
    );
}

/** Runs the cases one after the other. A node that dies is reported and restarted. */
export async function* runCases(
  cluster: TestCluster,
  cases: Iterable<StressCase>,
): AsyncGenerator<CaseResult> {
  const { members } = cluster;
  let leader = await cluster.leader();
  let before = await takePeakCosts(members);
  for (const each of cases) {
    const follower = members.find((member) => member !== leader) ?? leader;
    const outcomes = await sendCase((each.target === "leader" ? leader : follower).address, each);
    const failures = failuresOf(each, outcomes);
    const { term, ...cost } = await retryOn(
      /UNAVAILABLE|RESOURCE_EXHAUSTED|fetch failed/,
      "the nodes report their cost",
      async () => {
        for (const member of members.filter((one) => !isRunning(one))) {
          failures.push(`node ${member.id} died: ${member.process?.output().slice(-2000)}`);
          cluster.start(member.id);
        }
        await freeSpace(leader);
        return takePeakCosts(members);
      },
    );
    const leaderStayed = term === before.term;
    yield { name: each.name, outcomes, ...cost, leaderStayed, failures };
    before = { term, ...cost };
    if (!leaderStayed) leader = await cluster.leader();
  }
}

function failuresOf({ mustBeRejected }: StressCase, outcomes: CallOutcomeCounts): string[] {
  const unexpected = ["timeout", "INTERNAL", ...(mustBeRejected ? ["OK"] : [])];
  return unexpected
    .filter((outcome) => outcome in outcomes)
    .map((outcome) => `a call ended with ${outcome}`);
}
