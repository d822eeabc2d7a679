/** Determines which member a pod is, for its node and for the commands that work on its volume. */
import { hostname } from "node:os";
import { DataDirectoryError } from "@raftarium/disk";
import { isBlank, isSameAddress } from "@raftarium/node";
import { planPodStart, podOf } from "@raftarium/services/pod-membership";
import type { Pod, PodPlan, PodSettings } from "@raftarium/services/pod-membership";
import { hasStartedBefore } from "../base/incarnation.ts";
import type { Log } from "../base/logger.ts";
import { reachableMembers } from "../commands/recover.ts";
import type { NodeConfig } from "../config/load.ts";
import { readFounders } from "../data-dir/founders.ts";
import { openDataDirectory } from "../data-dir/open.ts";
import { connectToMembers } from "./membership-client.ts";
import { readPodMembership, writePodMembership } from "./pod.ts";
import { clearForFirstJoin, clearForRejoin, rejectReservedNames } from "./volume.ts";

/** Describes this pod. Kubernetes sets a pod's name as the host name of each of its containers. */
export function ownPod({ peers }: NodeConfig): Pod {
  return podOf(process.env["HOSTNAME"] ?? hostname(), peers);
}

function planOf(config: NodeConfig, isBlankVolume = false): PodPlan {
  const { dataDir } = config;
  const volume = isBlankVolume ? "blank" : hasStartedBefore(dataDir) ? "used" : "empty";
  return planPodStart(ownPod(config), config, readPodMembership(dataDir), volume);
}

/** Returns true if the volume has no `member.json`, and a founder has left a blank log in it. */
async function hasBlankLog(config: NodeConfig, log: Log): Promise<boolean> {
  const plan = planOf(config);
  if (plan.kind !== "resume" || readPodMembership(config.dataDir) !== null) return false;
  return isLogBlank({ ...config, ...plan.settings }, log);
}

async function isLogBlank(config: NodeConfig, log: Log): Promise<boolean> {
  const data = await openDataDirectory(config, log, null);
  const { recovered } = data.storage;
  await data.close();
  return isBlank(recovered);
}

/** Returns false if the volume is new, or if it has only the blank log of a founder. */
async function wasMember(config: NodeConfig, log: Log): Promise<boolean> {
  const { dataDir } = config;
  if (!hasStartedBefore(dataDir)) return readPodMembership(dataDir) !== null;
  try {
    // The log opens only under its node's id, which `peers` may no longer list.
    const founders = Object.entries(readFounders(dataDir));
    const [id] = founders.find(([, at]) => isSameAddress(ownPod(config).address, at)) ?? [];
    return id === undefined || !(await isLogBlank({ ...config, id: Number(id) }, log));
  } catch (error) {
    if (error instanceof DataDirectoryError) throw error;
    // Damaged data must not prevent the join that replaces it. Without proof, the user's files stay.
    log.warn(`cannot read the volume's log: ${(error as Error).message}`);
    return readPodMembership(dataDir) !== null;
  }
}

/** Determines which member this pod is. A new pod waits until it is added or bootstrapped. */
export async function resolvePodSettings(config: NodeConfig, log: Log): Promise<PodSettings> {
  const { peers, dataDir } = config;
  const pod = ownPod(config);
  const isBlankVolume = await hasBlankLog(config, log);
  const plan = planOf(config, isBlankVolume);
  const isRejoin = plan.kind === "join" && !isBlankVolume && (await wasMember(config, log));
  if (!isRejoin && plan.kind !== "resume") rejectReservedNames(dataDir);
  const others = peers
    .map(({ address }) => address)
    .filter((address) => !isSameAddress(pod.address, address));
  if (plan.kind === "resume" || (plan.kind === "found" && others.length === 0))
    return plan.settings;
  if (!config.bootstrap) {
    log.info("this pod is no member yet; to found a new cluster, run --bootstrap in one pod");
  }
  const members = connectToMembers(config, others.length > 0 ? others : [pod.address], (text) =>
    log.info(`waiting to join the cluster: ${text}`),
  );
  try {
    // A new volume does not mean a new cluster, so check first. Bootstrapping an existing cluster
    // again would serve clients an empty store.
    if (plan.kind === "found" && (await members.hasMember(plan.settings.id, plan.isFirst))) {
      return plan.settings;
    }
    const isFounded = (): boolean => typeof readPodMembership(dataDir)?.id === "number";
    const joined = await members.join(pod.address, isFounded);
    if (joined !== null) {
      log.info({ nodeId: joined.id, address: pod.address }, "joining the cluster");
      if (isRejoin) clearForRejoin(config, log);
      else clearForFirstJoin(dataDir, log);
      writePodMembership(dataDir, joined);
    }
    return storedPodSettings(config);
  } finally {
    members.close();
  }
}

/** @throws Error if the pod's volume has no member's data */
export function storedPodSettings(config: NodeConfig): PodSettings {
  const plan = planOf(config);
  if (plan.kind === "resume") return plan.settings;
  throw new Error(`expected a member's data in ${config.dataDir}, found none; choose another pod`);
}

/**
 * Makes this pod the only member of a new cluster, which the other pods then join.
 *
 * @param prepare bootstraps or restores the data directory, and returns the report to print
 */
export async function foundOnPod(
  config: NodeConfig,
  prepare: (config: NodeConfig) => Promise<string>,
): Promise<string> {
  const [running] = await reachableMembers(config.peers);
  if (running !== undefined) {
    throw new Error(
      `cannot found a cluster: expected no running member, found one at ${running.address}; ` +
        "a pod with an empty volume joins that cluster by itself",
    );
  }
  // A log belongs to the node id that created it, even while it is blank.
  const plan = planOf(config);
  const id = plan.kind === "resume" ? plan.settings.id : 1;
  const membership = { id, peers: [{ id, address: ownPod(config).address }] };
  const report = await prepare({ ...config, ...membership, join: false });
  // The pod's waiting node starts as soon as this file exists.
  writePodMembership(config.dataDir, membership);
  return report;
}
