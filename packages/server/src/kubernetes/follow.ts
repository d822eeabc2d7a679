/**
 * `--kubernetes`: the node is a pod of a StatefulSet. Its id is no part of its file, and it is a member
 * for as long as the StatefulSet wants a pod of its number: a new one joins, one that is scaled away
 * leaves the members before it ends, and a restart changes nothing.
 */
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeApi } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";
import { membershipOf } from "../telemetry/membership-log.ts";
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
/** How often a leader looks for members whose pods ended without leaving. */
const SWEEP_MS = 5000;
/** How long a pod that ends asks the API server, should that be busy. */
const ASK_MS_MAX = 12_000;
/** Several may leave at once, one after the other: within the manifest's terminationGracePeriodSeconds. */
const LEAVE_MS_MAX = 45_000;

type Node = Pick<NodeApi<never>, "status">;

/** Requests to the members that there are now. */
type Ask = (request: (members: Members) => Promise<void>) => Promise<void>;

/** What a pod's configuration gets from us. */
type PodSettings = Pick<NodeConfig, "id" | "join" | "peers">;

/** As in every container of a pod. */
const ownName = (): string => process.env["HOSTNAME"] ?? hostname();

/** For a look at the file, before it is known which member this pod is. */
export const anyMember = (): Omit<PodSettings, "peers"> => ({ id: 1, join: true });

/** Resolves once it is known which member this pod is: a new one waits until it is added. */
export async function settleIn(config: NodeConfig, log: Log): Promise<PodSettings> {
  const { peers, dataDir } = config;
  const pod = podOf(ownName(), peers);
  const known = readMembership(dataDir);
  const first = peers.find(({ address }) => address === pod.address);
  if (typeof known?.id === "number") return { id: known.id, join: true, peers: known.peers };
  const others = peers.filter((peer) => peer !== first).map(({ address }) => address);
  const founder = known === null && first !== undefined && { id: first.id, join: false, peers };
  if (founder && (others.length === 0 || isStarted(dataDir))) return founder;
  const members = askMembers(config, others, (text) => log.info(`waits to join: ${text}`));
  // Its volume may be new, and the cluster not: founded anew, it would answer clients without their data.
  if (founder && (await members.count(founder.id, isLastToLeave(pod, peers)))) {
    members.close();
    return founder;
  }
  const joined = await members.join(pod.address);
  members.close();
  log.info({ nodeId: joined.id, address: pod.address }, "joins the cluster");
  beginAnew(dataDir, joined);
  return { ...joined, join: true };
}

/** @returns what is to be awaited before the node ends. */
export function follow(config: NodeConfig, node: Node, log: Log): () => Promise<void> {
  const pod = podOf(ownName(), config.peers);
  const server = ownApiServer(process.env);
  const ask: Ask = async (request) => {
    const { addresses } = node.status().configuration;
    const others = Object.values(addresses).filter((at) => at !== "" && at !== pod.address);
    const members = askMembers(config, [...others, pod.address], (text) => log.info(text));
    await request(members).finally(() => members.close());
  };
  // Else a missing Role is noticed only when a pod should leave, and can't.
  readStatefulSet(server, pod.set).catch(({ message }: Error) => log.warn(message));
  const stopTakingPart = repeatedly(LOOK_MS, log, () => takePart(config, node, ask, log));
  const stopSweeping = repeatedly(SWEEP_MS, log, () => sweep(pod, server, node, ask, log));
  return async () => {
    stopTakingPart();
    // A leader goes on sweeping: while members are silent, nobody else may be able to leave.
    await leave(config, pod, server, ask, log);
    stopSweeping();
  };
}

/** A learner asks for its vote, and a node that was removed comes again as a new member. */
async function takePart(
  { id, dataDir }: NodeConfig,
  node: Node,
  ask: Ask,
  log: Log,
): Promise<void> {
  const membership = membershipOf(node.status());
  if (membership === "learner") await ask((members) => members.promote(id));
  if (membership !== "removed" && membership !== "forgotten") return;
  log.warn("ends, to begin anew as a new member");
  writeMembership(dataDir, { id: null });
  process.exit(1);
}

/** The leader removes those whose pods were scaled away while they were down, or ended by force. */
async function sweep(pod: Pod, server: ApiServer, node: Node, ask: Ask, log: Log): Promise<void> {
  const { role, progress, configuration } = node.status();
  const silent = progress.filter(({ recentlyActive }) => !recentlyActive);
  if (role !== "leader" || silent.length === 0) return;
  const set = await readStatefulSet(server, pod.set);
  for (const { nodeId } of silent) {
    const ordinal = ordinalAt(configuration.addresses[nodeId] ?? "", pod.set);
    if (ordinal === null || isWanted(ordinal, set)) continue;
    log.info({ nodeId }, `removes a member: ${pod.set}-${ordinal} was scaled away`);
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
    log.info(`leaves the members: ${pod.name} was scaled away`);
    await ask((members) => members.remove(id, LEAVE_MS_MAX));
    writeMembership(dataDir, { id: null });
  } catch (error) {
    log.warn(`ends as a member: ${(error as Error).message}`);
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

/** One after the other; what fails is logged once, and tried again. Returns what ends it. */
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
