/**
 * A fault that gives a leader a long log that conflicts with its successor's. The leader rejoins once
 * the successor has compacted the first conflicting entry, so a snapshot must replace its log.
 */
import { sleep, type Coroutine } from "@raftarium/client-core";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { onceAt, VirtualClient } from "@raftarium/sim-environment/clients/virtual-client";
import { leaderOf } from "@raftarium/sim-environment/environment/fleet";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { ConflictingLogAction } from "../base/faults.ts";
import type { RunContext } from "../clients/run-context.ts";
import { electionTimeoutUsOf, US_PER_MS } from "./focus.ts";

/** The isolation ends after this many election timeouts, even if no successor has compacted its log. */
const ISOLATION_ELECTIONS_MAX = 6;
const SUCCESSOR_WRITES_PER_ELECTION = 8;

export function* createConflictingLog(
  { nodeId, links, writeCount, replicatedCount, changeAt, leaving }: ConflictingLogAction,
  run: RunContext,
  isStopped: () => boolean,
): Coroutine {
  const { fleet, network, timeline, swarm, log } = run;
  const isolated = fleet.find(nodeId);
  if (isolated === undefined) return;
  const electionMs = electionTimeoutUsOf(swarm) / US_PER_MS;
  // The client has no RNG, so that a replay of the fault schedule repeats the run.
  const client = new VirtualClient({ timeline, fleet }, "conflicting log");
  const writeAt = (target: VirtualProcess): void => {
    const value = encodeAscii(`${target.nodeId}@${timeline.nowUs()}`);
    client.send({ kind: "put", key: encodeAscii("c"), value }, onceAt(target.nodeId, "write"));
  };

  network.addFaults(links.filter(({ target }) => target === nodeId));
  let lastSentIndex = 0;
  for (let count = 0; count < writeCount; count += 1) {
    if (count === replicatedCount) {
      network.addFaults(links.filter(({ source }) => source === nodeId));
      lastSentIndex = isolated.running?.node.status().lastIndex ?? 0;
    }
    if (count === changeAt) removeVoters(isolated, leaving);
    writeAt(isolated);
    // All writes must arrive before CheckQuorum deposes the leader.
    yield* sleep(client.timers, electionMs / 2 / writeCount);
    if (isStopped()) return;
  }

  for (let count = 0; count < ISOLATION_ELECTIONS_MAX * SUCCESSOR_WRITES_PER_ELECTION; count += 1) {
    const successor = leaderOf(fleet);
    if (successor !== null && successor !== isolated) {
      if (successor.running!.node.status().firstIndex > lastSentIndex + 1) break;
      writeAt(successor);
    }
    yield* sleep(client.timers, electionMs / SUCCESSOR_WRITES_PER_ELECTION);
    if (isStopped()) return;
  }
  log?.(`the links of node ${nodeId} are restored`);
  network.endFaults(links);
}

function removeVoters(leader: VirtualProcess, leaving: readonly number[]): void {
  const { voters, learners, addresses } = leader.configuration.configuration;
  const remaining = voters.filter((voter) => !leaving.includes(voter));
  leader.changeMembers({ kind: "replace", voters: remaining, learners, addresses }, () => {});
}
