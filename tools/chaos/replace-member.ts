/** Replaces a member that lost its data directory, as an operator would (docs/guides/membership.md). */
import { setTimeout as pause } from "node:timers/promises";
import type { RaftClient } from "@raftarium/client";
import type { ChaosNode, Peer } from "./node.ts";

const RETRY_MS = 200;

interface Member extends Peer {
  readonly isLearner: boolean;
}

/**
 * Kills the node, removes its member, adds a learner on the same host, starts it, and promotes it
 * once it has caught up. Each step is chosen from the current member list, so a failed step is
 * retried.
 */
export async function replaceMember(
  node: ChaosNode,
  client: RaftClient,
  isOver: () => boolean,
): Promise<void> {
  const lostId = node.nodeId;
  await node.kill();
  node.wipe();
  while (!isOver()) {
    const members = await membersOf(client);
    const hostMember = members?.find(({ address }) => address === node.address);
    if (hostMember?.isLearner === false && hostMember.id !== lostId) {
      node.markPromoted();
      node.start();
      return;
    }
    if (members !== undefined) await takeNextStep(node, client, members, hostMember, lostId);
    await pause(RETRY_MS);
  }
}

async function takeNextStep(
  node: ChaosNode,
  client: RaftClient,
  members: readonly Member[],
  hostMember: Member | undefined,
  lostId: number,
): Promise<void> {
  if (hostMember === undefined) {
    await client.memberAdd({ peerURLs: [`http://${node.address}`], isLearner: true });
  } else if (hostMember.id === lostId) {
    await client.memberRemove({ ID: BigInt(lostId) });
  } else if (node.running) {
    await client.memberPromote({ ID: BigInt(hostMember.id) });
  } else {
    const others = members.filter(({ id }) => id !== hostMember.id);
    node.joinAs(
      hostMember.id,
      others.map(({ id, address }) => ({ id, address })),
    );
    node.start();
  }
}

async function membersOf(client: RaftClient): Promise<readonly Member[] | undefined> {
  const listed = await client.memberList({ linearizable: true });
  if (listed.outcome !== "ok") return undefined;
  return listed.value.members.map(({ ID, peerURLs, isLearner }) => ({
    id: Number(ID),
    address: peerURLs[0]?.replace("http://", "") ?? "",
    isLearner,
  }));
}
