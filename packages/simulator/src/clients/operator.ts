/**
 * A simulated operator that adds and removes members through the current leader, retrying until
 * each change completes. Concurrent requests are processed round-robin.
 */
import type { Configuration, ConfigurationChange } from "@raftarium/raft";
import { addressOf, leaderOf } from "@raftarium/sim-environment/environment/fleet";
import type { MembershipChangeResult } from "@raftarium/sim-environment/environment/process";
import type { MembershipRequest } from "../base/faults.ts";
import type { RunContext } from "./run-context.ts";

interface Task {
  readonly request: MembershipRequest;
  /** The time until which the joining nodes stay learners. */
  readonly promoteAtUs: number;
  /**
   * The change to the full member list, computed on the first attempt. The same change is retried
   * until it is applied or permanently rejected, even if other changes make it stale.
   */
  pinnedChange: ConfigurationChange | null;
}

/** The targets of fault injection: the processes and the operator. */
export type FaultTargets = Pick<RunContext, "fleet" | "swarm" | "chain"> & {
  readonly operator: MembershipOperator;
};

export type MembershipOperator = ReturnType<typeof createMembershipOperator>;

const RETRY_INTERVAL_US = 100_000;
/**
 * Delay before a removed node is shut down. Until then it runs, possibly unaware of its removal.
 */
const RETIRE_AFTER_US = 300_000;

export function createMembershipOperator(run: Omit<RunContext, "rng">) {
  const { timeline, checker, counts, fleet, swarm, log } = run;
  const tasks: Task[] = [];
  let stopped = false;

  function work(): void {
    const task = tasks.shift();
    if (stopped || task === undefined) return;
    if (!attempt(task)) tasks.push(task);
    timeline.after(RETRY_INTERVAL_US, work);
  }

  /** Attempts the next step of a task. Returns true if the task is finished or impossible. */
  function attempt(task: Task): boolean {
    const leader = leaderOf(fleet);
    if (leader === null || !task.request.joining.every(isReady)) return false;
    const { index, configuration } = leader.configuration;
    const change = task.pinnedChange ?? nextChange(fleet, task.request, configuration);
    if (change === "impossible") return true;
    if (change === null) {
      if (index > checker.commitIndex || configuration.votersOutgoing.length > 0) return false;
      retireLeavers(task.request);
      return true;
    }
    if (change.kind === "promote" && timeline.nowUs() < task.promoteAtUs) return false;
    if (change.kind === "replace") task.pinnedChange = change;
    leader.changeMembers(change, (result) => onResult(result, change, task));
    return false;
  }

  /**
   * Returns false for a node that is meant to bootstrap a second cluster but has not done so yet.
   * Adding that node earlier would let it join normally.
   */
  function isReady(nodeId: number): boolean {
    const joiner = fleet.find(nodeId);
    return joiner === undefined || !joiner.isImpostor || joiner.appliedIndex() > 0;
  }

  function onResult(result: MembershipChangeResult, change: ConfigurationChange, task: Task): void {
    if (result !== "not now") task.pinnedChange = null;
    if (result !== "done") return;
    counts.add(`membership: ${change.kind}`);
    log?.(`membership change applied: ${describeChange(change)}`);
  }

  function retireLeavers({ leaving }: MembershipRequest): void {
    for (const nodeId of leaving) {
      timeline.after(RETIRE_AFTER_US, () => {
        if (!stopped) fleet.find(nodeId)?.retire();
      });
    }
  }

  return {
    /** True if the number of pending membership change requests is at its maximum. */
    get busy(): boolean {
      return tasks.length >= swarm.operators;
    },
    requestChange(request: MembershipRequest): void {
      for (const nodeId of request.joining) fleet.join(nodeId).start();
      const promoteAtUs = timeline.nowUs() + (swarm.promotionDelayUs ?? 0);
      tasks.push({ request, promoteAtUs, pinnedChange: null });
      if (tasks.length === 1) timeline.after(1, work);
    },
    /** Replaces the pending request to add a node with a request to remove it. */
    cancelJoin(nodeId: number): void {
      const at = tasks.findIndex(({ request }) => request.joining.includes(nodeId));
      const request = { joining: [], leaving: [nodeId], atOnce: false };
      if (at >= 0) tasks[at] = { request, promoteAtUs: 0, pinnedChange: null };
    },
    /** Permanently stops the operator. */
    stop(): void {
      stopped = true;
    },
  };
}

function isUsedId(
  nodeId: number,
  voters: readonly number[],
  learners: readonly number[],
  addresses: Configuration["addresses"],
): boolean {
  const isMember = voters.includes(nodeId) || learners.includes(nodeId);
  return !isMember && Object.keys(addresses).some((known) => Number(known) >= nodeId);
}

function describeChange(change: ConfigurationChange): string {
  switch (change.kind) {
    case "add-learner":
      return `node ${change.nodeId} joins as a learner`;
    case "promote":
      return `node ${change.nodeId} is promoted to voter`;
    case "remove":
      return `node ${change.nodeId} is removed`;
    case "move":
      return `node ${change.nodeId} moves to ${change.address}`;
    case "replace":
      return `the voters are now ${change.voters.join(", ")}`;
  }
}

/** Returns the next configuration change for a request, or null if the request is complete. */
function nextChange(
  fleet: RunContext["fleet"],
  { joining, leaving, atOnce }: MembershipRequest,
  { voters, learners, addresses }: Configuration,
): ConfigurationChange | "impossible" | null {
  const joiner = joining.find((nodeId) => !voters.includes(nodeId));
  const leaver = leaving.find((nodeId) => voters.includes(nodeId) || learners.includes(nodeId));
  const next = [
    ...voters.filter((nodeId) => !leaving.includes(nodeId)),
    ...joining.filter((nodeId) => !voters.includes(nodeId)),
  ];
  if (joiner === undefined && leaver === undefined) return null;
  // A membership change could never be committed unless a majority of the resulting voters is
  // usable.
  const alive = next.filter((nodeId) => fleet.isUsable(nodeId)).length;
  if (alive * 2 <= next.length) return "impossible";
  // An ID cannot be reused after a concurrent request has removed it.
  if (joining.some((nodeId) => isUsedId(nodeId, voters, learners, addresses))) return "impossible";
  if (atOnce) {
    const all = { ...addresses };
    for (const nodeId of next) all[nodeId] ??= addressOf(nodeId);
    return { kind: "replace", voters: next, learners: [], addresses: all };
  }
  if (joiner === undefined) return { kind: "remove", nodeId: leaver! };
  if (learners.includes(joiner)) return { kind: "promote", nodeId: joiner };
  return { kind: "add-learner", nodeId: joiner, address: addressOf(joiner) };
}
