/** The scenario in which a node stops responding, and the checks of the calls that went to it. */
import { Code, ConnectError } from "@connectrpc/connect";
import { SECOND_US, findWriteShortfall, formatUsAsSeconds } from "@raftarium/drill";
import type { ClientModel, WriteSample, WriteShortfall } from "@raftarium/drill";
import { nowUs } from "@raftarium/system/event-loop";
import { RESUME_US, requireActivity, requireNodes, usedNodeIds } from "./cluster-failures.ts";
import type { ScenarioRun, ScenarioScript } from "./run.ts";
import { sumOverModels } from "./subject.ts";
import { visitWatchedNodes } from "./watched-nodes.ts";

/** gRPC's keepalive pings after at least 10 s, and by default waits 20 s for the response. */
const KEEPALIVE_US_MIN = 10 * SECOND_US;
const KEEPALIVE_US = 30 * SECOND_US;
const FIRST_CALL_US_MAX = 10 * SECOND_US;
/** Fewer calls may be waiting by coincidence. */
const BACKLOG_MIN = 3;
/** The rate of writes is measured over this time. */
const SAMPLE_US = 10 * SECOND_US;
const CALLS_HANG = "calls-hang-on-frozen-node";

export const FROZEN_NODE_SCENARIO: ScenarioScript = {
  name: "frozen-node",
  title: "its node freezes",
  description:
    "Suspends the program's node, and each that serves a watch, with their connections open, and changes a watched key.",
  async play(run) {
    requireNodes(run, 3);
    await requireActivity(run);
    await visitWatchedNodes(run, usedNodeIds(run)[0]!, freeze);
  },
};

async function freeze(run: ScenarioRun, nodeId: number): Promise<void> {
  const callers = run.models.filter((each) => each.isPoller || each.requests.isRegular(nowUs()));
  // A longer freeze could cost the program a lease, which other scenarios test.
  const isExtendable = (): boolean =>
    run.models.every(({ leases }) => leases.leases().length === 0);
  const steady = isExtendable() ? await sampleSteadyWrites(run) : new Map();
  run.beginFault();
  await run.cluster.pause(nodeId);
  const pausedUs = nowUs();
  for (const { traffic } of callers) traffic.resetCounts();
  await run.awaitQuorum();
  await run.probe();
  await run.settle(() => run.has("stuck-on-frozen-node"), run.recoveryUs + RESUME_US);
  const checksCalls = callers.length > 0 && !run.isDecided;
  if (checksCalls && isExtendable()) {
    const leftUs = Math.min(KEEPALIVE_US, pausedUs + KEEPALIVE_US + SECOND_US - nowUs());
    // A program that exits only now has given up on a call that hung.
    await run.hold("waiting for the program to leave the frozen node", leftUs, CALLS_HANG);
  }
  const frozenUs = nowUs() - pausedUs;
  const limits = new Map(callers.map((model) => [model, backlogLimit(model, nodeId, frozenUs)]));
  // A keepalive may have moved the calls only just now, so a shortfall must last beyond it.
  if (!run.isDecided && findShortfall(steady) !== null)
    await run.hold("counting the program's writes", SAMPLE_US, CALLS_HANG);
  const shortfall = findShortfall(steady);
  await run.cluster.resume(nodeId).catch((error: unknown) => {
    // The node reads its backlog before it confirms its settings, which are resent anyway.
    if (ConnectError.from(error).code !== Code.DeadlineExceeded) throw error;
  });
  await run.recover();
  if (checksCalls && !run.isDecided)
    await checkBacklog(run, { nodeId, pausedUs, frozenUs, limits });
  if (shortfall === null || run.isDecided) return;
  const { expectedCount, completedCount } = shortfall;
  run.report({
    kind: "writes-lost-on-frozen-node",
    summary: `the program completed ${Math.round((100 * completedCount) / expectedCount)}% of its usual writes while node ${nodeId} was frozen`,
    evidence: [
      `Node ${nodeId} had not responded for ${formatUsAsSeconds(frozenUs)}, while the other nodes had a leader.`,
      `In the next ${formatUsAsSeconds(SAMPLE_US)}, the program completed ${completedCount} writes instead of about ${expectedCount}.`,
    ],
    atUs: pausedUs,
    waitedUs: frozenUs,
  });
}

/** The writes of each process before the freeze, or null if the nodes did not report all of them. */
type SteadyWrites = ReadonlyMap<ClientModel, WriteSample | null>;

const sampleLatestWrites = ({ writes }: ClientModel): WriteSample | null =>
  writes.sample(nowUs() - SAMPLE_US, nowUs());

/** Measures the processes that write regularly. An earlier period could include another fault. */
async function sampleSteadyWrites(run: ScenarioRun): Promise<SteadyWrites> {
  const writers = run.models.filter(({ polls }) =>
    polls.some(({ kind, isExpected }) => kind === "write" && isExpected),
  );
  if (writers.length > 0) await run.hold("measuring the program's rate of writes", SAMPLE_US);
  const steady = new Map(writers.map((model) => [model, sampleLatestWrites(model)]));
  if ([...steady.values()].includes(null))
    run.remark = "the program writes too fast to tell whether it loses writes at the frozen node";
  return steady;
}

function findShortfall(steady: SteadyWrites): WriteShortfall | null {
  return findWriteShortfall(
    [...steady].flatMap(([model, before]) => {
      const latest = sampleLatestWrites(model);
      return before && latest ? [[before, latest] as const] : [];
    }),
  );
}

interface Freeze {
  readonly nodeId: number;
  readonly pausedUs: number;
  readonly frozenUs: number;
  /** The `backlogLimit` of each process that reads or writes regularly. */
  readonly limits: ReadonlyMap<ClientModel, number>;
}

/** Checks the calls that the node answers after it has resumed. */
async function checkBacklog(
  run: ScenarioRun,
  { nodeId, pausedUs, frozenUs, limits }: Freeze,
): Promise<void> {
  const countOf = ({ traffic }: ClientModel): number => traffic.backlogCounts.get(nodeId) ?? 0;
  const total = (): number => sumOverModels([...limits.keys()], countOf);
  if (frozenUs >= KEEPALIVE_US_MIN) {
    // On a busy host, the node takes seconds to answer the first call, and more for the others.
    const activity = "counting the calls that waited for the node";
    const isServing = (): boolean =>
      run.models.some(({ traffic }) => traffic.lastNodeId === nodeId);
    await run.until(activity, () => total() > 0 || isServing(), FIRST_CALL_US_MAX);
    let count: number;
    do {
      count = total();
      await run.hold(activity, RESUME_US);
    } while (total() > count);
  }
  const frozen = formatUsAsSeconds(frozenUs);
  const [stuck] = [...limits].find(([model, limit]) => countOf(model) >= limit) ?? [];
  if (frozenUs >= KEEPALIVE_US && stuck !== undefined) {
    const summary = `the program's calls kept waiting for frozen node ${nodeId} for ${frozen}`;
    const evidence = [
      `Node ${nodeId} did not respond for ${frozen}, while the other nodes had a leader.`,
      `When the node resumed, the program was still waiting for ${countOf(stuck)} of its calls there.`,
    ];
    run.report({ kind: CALLS_HANG, summary, evidence, atUs: pausedUs, waitedUs: frozenUs }, stuck);
  } else if (frozenUs < KEEPALIVE_US_MIN || total() > 0) {
    const remark =
      frozenUs < KEEPALIVE_US
        ? `the freeze of ${frozen} was too short to tell whether calls hang on the frozen node`
        : `the program still called the frozen node after ${frozen}, but few calls were waiting, as with a timeout`;
    run.remark = [run.remark, remark].filter(Boolean).join("; ");
  }
}

/**
 * Returns the number of waiting calls which shows that they waited for half of the freeze. A node does
 * not see when they were sent, but a timeout would have ended all but the latest.
 */
function backlogLimit(
  { requests, traffic }: ClientModel,
  nodeId: number,
  frozenUs: number,
): number {
  if (nowUs() - requests.last.atUs >= frozenUs / 2) return 1;
  const others = [...traffic.callCounts].filter(([id]) => id !== nodeId);
  const meanCount = others.reduce((sum, [, count]) => sum + count / others.length, 0);
  return Math.max(BACKLOG_MIN, meanCount / 2);
}
