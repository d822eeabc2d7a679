/**
 * Implements `--kubernetes`, which keeps the cluster's membership in line with a StatefulSet. A new
 * pod joins and is assigned an id, a pod that is scaled down removes itself before it exits, and a
 * restart changes nothing.
 */
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeApi } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";
import { membershipOf } from "../base/membership.ts";
import { askMembers, type Members } from "./members.ts";
import {
  beginAnew,
  isLastToLeave,
  isStarted,
  ordinalAt,
  podOf,
  readMembership,
  writeMembership,
  type Pod,
} from "./pod.ts";
import { isWanted, ownApiServer, readStatefulSet, type ApiServer } from "./stateful-set.ts";

const LOOK_MS = 1000;
const RETRY_MS = 500;
/**
 * The interval at which the leader checks for members whose pods exited without removing
 * themselves.
 */
const SWEEP_MS = 5000;
/** The time for which a terminating pod retries a request to a busy API server. */
const ASK_MS_MAX = 12_000;
/**
 * The time allowed for a pod to remove itself. Several pods may have to go in sequence, all within
 * the manifest's terminationGracePeriodSeconds.
 */
const LEAVE_MS_MAX = 45_000;

type Node = Pick<NodeApi<never>, "status">;

/** Runs `request` with a client that is connected to the current members. */
type Ask = (request: (members: Members) => Promise<void>) => Promise<void>;

/** The configuration keys that are determined at run time for a pod. */
type PodSettings = Pick<NodeConfig, "id" | "join" | "peers">;

/** Returns the pod's name, which Kubernetes sets as the host name of each of its containers. */
const ownName = (): string => process.env["HOSTNAME"] ?? hostname();

/**
 * Returns placeholder settings for validating the configuration file before the pod's member id is
 * known.
 */
export const anyMember = (): Omit<PodSettings, "peers"> => ({ id: 1, join: true });

/** Determines which member this pod is. A new pod waits until it has been added to the cluster. */
export async function settleIn(config: NodeConfig, log: Log): Promise<PodSettings> {
  const { peers, dataDir } = config;
  const pod = podOf(ownName(), peers);
  const known = readMembership(dataDir);
  const first = peers.find(({ address }) => address === pod.address);
  if (typeof known?.id === "number") return { id: known.id, join: true, peers: known.peers };
  const others = peers.filter((peer) => peer !== first).map(({ address }) => address);
  const founder = known === null && first !== undefined && { id: first.id, join: false, peers };
  if (founder && (others.length === 0 || isStarted(dataDir))) return founder;
  const members = askMembers(config, others, (text) =>
    log.info(`waiting to join the cluster: ${text}`),
  );
  // The volume may be new while the cluster exists. Bootstrapping again would serve clients an
  // empty store.
  if (founder && (await members.count(founder.id, isLastToLeave(pod, peers)))) {
    members.close();
    return founder;
  }
  const joined = await members.join(pod.address);
  members.close();
  log.info({ nodeId: joined.id, address: pod.address }, "joining the cluster");
  beginAnew(dataDir, joined);
  return { ...joined, join: true };
}

/** Starts reconciling the membership. Returns a hook to await before the node shuts down. */
export function follow(config: NodeConfig, node: Node, log: Log): () => Promise<void> {
  const pod = podOf(ownName(), config.peers);
  const server = ownApiServer(process.env);
  const ask: Ask = async (request) => {
    const { addresses } = node.status().configuration;
    const others = Object.values(addresses).filter((at) => at !== "" && at !== pod.address);
    const members = askMembers(config, [...others, pod.address], (text) => log.info(text));
    await request(members).finally(() => members.close());
  };
  // Report a missing Role now. Otherwise it would go unnoticed until a pod fails to remove itself.
  readStatefulSet(server, pod.set).catch(({ message }: Error) => log.warn(message));
  const stopTakingPart = repeatedly(LOOK_MS, log, () => takePart(config, node, ask, log));
  const stopSweeping = repeatedly(SWEEP_MS, log, () => sweep(pod, server, node, ask, log));
  return async () => {
    stopTakingPart();
    // A leader keeps sweeping meanwhile, because unresponsive members can block every other
    // removal.
    await leave(config, pod, server, ask, log);
    stopSweeping();
  };
}

/**
 * Asks for promotion if this node is a learner. If it was removed, exits so that the pod rejoins as
 * a new member.
 */
async function takePart(
  { id, dataDir }: NodeConfig,
  node: Node,
  ask: Ask,
  log: Log,
): Promise<void> {
  const membership = membershipOf(node.status());
  if (membership === "learner") await ask((members) => members.promote(id));
  if (membership !== "removed" && membership !== "forgotten") return;
  log.warn("exiting in order to rejoin as a new member");
  writeMembership(dataDir, { id: null });
  process.exit(1);
}

/**
 * On the leader, removes members whose pods were scaled down while they were not running, or were
 * killed.
 */
async function sweep(pod: Pod, server: ApiServer, node: Node, ask: Ask, log: Log): Promise<void> {
  const { role, progress, configuration } = node.status();
  const silent = progress.filter(({ recentlyActive }) => !recentlyActive);
  if (role !== "leader" || silent.length === 0) return;
  const set = await readStatefulSet(server, pod.set);
  for (const { nodeId } of silent) {
    const ordinal = ordinalAt(configuration.addresses[nodeId] ?? "", pod.set);
    if (ordinal === null || isWanted(ordinal, set)) continue;
    log.info({ nodeId }, `removing a member: ${pod.set}-${ordinal} was scaled down`);
    await ask((members) => members.remove(nodeId, 0));
  }
}

async function leave(
  { id, dataDir }: NodeConfig,
  pod: Pod,
  server: ApiServer,
  ask: Ask,
  log: Log,
): Promise<void> {
  try {
    if (isWanted(pod.ordinal, await insist(() => readStatefulSet(server, pod.set)))) return;
    log.info(`leaving the cluster: ${pod.name} was scaled down`);
    await ask((members) => members.remove(id, LEAVE_MS_MAX));
    writeMembership(dataDir, { id: null });
  } catch (error) {
    log.warn(`shutting down without leaving the cluster: ${(error as Error).message}`);
  }
}

async function insist<T>(ask: () => Promise<T>): Promise<T> {
  const until = performance.now() + ASK_MS_MAX;
  for (;;) {
    try {
      return await ask();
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
function repeatedly(everyMs: number, log: Log, act: () => Promise<void>): () => void {
  let busy = false;
  let said = "";
  const complain = ({ message }: Error): void => {
    if (message !== said) log.warn(message);
    said = message;
  };
  const timer = setInterval(() => {
    if (busy) return;
    busy = true;
    void act()
      .catch(complain)
      .finally(() => (busy = false));
  }, everyMs);
  return () => clearInterval(timer);
}
