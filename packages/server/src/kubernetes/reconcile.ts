/**
 * Implements `--kubernetes`, which keeps the cluster's membership in line with a StatefulSet. A new
 * pod joins and is assigned an id, a pod that is scaled down removes itself before it exits, and a
 * restart changes nothing.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { NodeApi } from "@raftarium/node";
import {
  nextLeaveStep,
  nextPodStep,
  podRecord,
  shouldRemainMember,
  silentPods,
  type Pod,
} from "@raftarium/services/pod-membership";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";
import { connectToMembers, type MembershipClient } from "./membership-client.ts";
import { readPodMembership, writePodMembership } from "./pod.ts";
import { ownPod } from "./startup.ts";
import { inClusterApiServer, readStatefulSet, type ApiServer } from "./stateful-set.ts";

export { foundOnPod, resolvePodSettings, storedPodSettings } from "./startup.ts";

const RECONCILE_INTERVAL_MS = 1000;
const RETRY_MS = 500;
/**
 * The interval at which the leader checks for members whose pods exited without removing
 * themselves.
 */
const SWEEP_INTERVAL_MS = 5000;
/** The time for which a terminating pod retries a request to a busy API server. */
const API_RETRY_MS_MAX = 12_000;
/**
 * The time allowed for a pod to remove itself. Several pods may have to go in sequence, all within
 * the manifest's terminationGracePeriodSeconds.
 */
const LEAVE_MS_MAX = 45_000;

type Node = Pick<NodeApi<never>, "status" | "senderTo">;

/** Runs `request` with a client that is connected to the current members. */
type WithMembers = <T>(request: (members: MembershipClient) => Promise<T>) => Promise<T>;

/** Starts reconciling the membership. Returns a hook to await before the node shuts down. */
export function startReconciling(config: NodeConfig, node: Node, log: Log): () => Promise<void> {
  const pod = ownPod(config);
  const server = inClusterApiServer(process.env);
  const withMembers: WithMembers = async (request) => {
    const { addresses } = node.status().configuration;
    // The log of a node that has not caught up may name no current member.
    const known = new Set([
      ...Object.values(addresses),
      ...config.peers.map(({ address }) => address),
    ]);
    const others = [...known].filter((at) => at !== "" && at !== pod.address);
    const members = connectToMembers(config, [...others, pod.address], (text) => log.info(text));
    return request(members).finally(() => members.close());
  };
  // Report a missing Role now. Otherwise it would go unnoticed until a pod fails to remove itself.
  readStatefulSet(server, pod.set).catch(({ message }: Error) => log.warn(message));
  let known = readPodMembership(config.dataDir);
  const stopReconciling = runPeriodically(RECONCILE_INTERVAL_MS, log, async () => {
    const record = podRecord(pod, node.status(), known, config.peers);
    if (record !== null && !isDeepStrictEqual(record, known))
      writePodMembership(config.dataDir, record);
    known = record;
    await reconcileSelf(config, node, withMembers, log);
  });
  const stopSweeping = runPeriodically(SWEEP_INTERVAL_MS, log, () =>
    sweep(pod, server, node, withMembers, log),
  );
  return async () => {
    stopReconciling();
    // A leader keeps removing the members of scaled-down pods while it leaves, because unresponsive
    // members can block every other removal.
    await leaveIfScaledDown(config, pod, server, node, withMembers, log);
    stopSweeping();
  };
}

/** Performs the step that `nextPodStep` returns. Rejects with a warning to log. */
async function reconcileSelf(
  { id, dataDir }: NodeConfig,
  node: Node,
  withMembers: WithMembers,
  log: Log,
): Promise<void> {
  const status = node.status();
  let step = nextPodStep(status);
  if (step === "list") step = nextPodStep(status, await withMembers((members) => members.ids()));
  if (step === "promote") await withMembers((members) => members.promote(id));
  if (step === "warn") {
    throw new Error(
      `expected node ${id} among the members, but the other pods do not list it; if they have ` +
        "the cluster's data, delete this pod and its volume, so that it joins as a new member",
    );
  }
  if (step !== "rejoin") return;
  log.warn("exiting in order to rejoin as a new member");
  writePodMembership(dataDir, { id: null });
  process.exit(1);
}

/**
 * On the leader, removes members whose pods were scaled down while they were not running, or were
 * killed.
 */
async function sweep(
  pod: Pod,
  server: ApiServer,
  node: Node,
  withMembers: WithMembers,
  log: Log,
): Promise<void> {
  const silent = silentPods(node.status(), pod);
  if (silent.length === 0) return;
  const set = await readStatefulSet(server, pod.set);
  for (const { nodeId, ordinal } of silent) {
    if (shouldRemainMember(ordinal, set)) continue;
    log.info({ nodeId }, `removing a member: ${pod.set}-${ordinal} was scaled down`);
    await withMembers((members) => members.remove(nodeId));
  }
}

async function leaveIfScaledDown(
  { id, dataDir }: NodeConfig,
  pod: Pod,
  server: ApiServer,
  node: Node,
  withMembers: WithMembers,
  log: Log,
): Promise<void> {
  try {
    if (shouldRemainMember(pod.ordinal, await withRetries(() => readStatefulSet(server, pod.set))))
      return;
    log.info(`leaving the cluster: ${pod.name} was scaled down`);
    const step = await withMembers((members) =>
      members.leave(id, (listed) => nextLeaveStep(pod.address, node, listed), LEAVE_MS_MAX),
    );
    if (step === "keep") throw new Error(`node ${id} is a member at another address`);
    writePodMembership(dataDir, { id: null });
  } catch (error) {
    log.warn(`shutting down without leaving the cluster: ${(error as Error).message}`);
  }
}

async function withRetries<T>(attempt: () => Promise<T>): Promise<T> {
  const until = performance.now() + API_RETRY_MS_MAX;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > until) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/**
 * Runs `task` periodically, never concurrently, and logs each distinct failure once. Returns a
 * function that stops it.
 */
function runPeriodically(everyMs: number, log: Log, task: () => Promise<void>): () => void {
  let busy = false;
  let lastMessage = "";
  const logFailure = ({ message }: Error): void => {
    if (message !== lastMessage) log.warn(message);
    lastMessage = message;
  };
  const timer = setInterval(() => {
    if (busy) return;
    busy = true;
    void task()
      .catch(logFailure)
      .finally(() => (busy = false));
  }, everyMs);
  return () => clearInterval(timer);
}
