/** Replaces a member that lost its data directory, as an operator would (docs/membership.md). */
import { setTimeout as pause } from "node:timers/promises";
import type { RaftClient } from "@raftarium/client";
import type { Machine, Peer } from "./machine.ts";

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
  machine: Machine,
  client: RaftClient,
  isOver: () => boolean,
): Promise<void> {
  const lostId = machine.nodeId;
  await machine.kill();
  machine.wipe();
  while (!isOver()) {
    const members = await membersOf(client);
    const here = members?.find(({ address }) => address === machine.address);
    if (here?.isLearner === false && here.id !== lostId) {
      machine.promoted();
      machine.start();
      return;
    }
    if (members !== undefined) await takeNextStep(machine, client, members, here, lostId);
    await pause(RETRY_MS);
  }
}

async function takeNextStep(
  machine: Machine,
  client: RaftClient,
  members: readonly Member[],
  here: Member | undefined,
  lostId: number,
): Promise<void> {
  if (here === undefined) {
    await client.memberAdd({ peerURLs: [`http://${machine.address}`], isLearner: true });
  } else if (here.id === lostId) {
    await client.memberRemove({ ID: BigInt(lostId) });
  } else if (machine.running) {
    await client.memberPromote({ ID: BigInt(here.id) });
  } else {
    const others = members.filter(({ id }) => id !== here.id);
    machine.becomes(
      here.id,
      others.map(({ id, address }) => ({ id, address })),
    );
    machine.start();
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
