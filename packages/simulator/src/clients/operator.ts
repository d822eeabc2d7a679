/**
 * A simulated operator that adds and removes members through the current leader, retrying until
 * each change completes. Concurrent requests are processed round-robin.
 */
import type { Configuration, ConfigurationChange } from "@raftarium/raft";
import type { Wish } from "../base/faults.ts";
import { addressOf, leaderOf } from "../environment/fleet.ts";
import type { ChangeAnswer } from "../environment/process.ts";
import type { Run } from "./run.ts";

interface Task {
  readonly wish: Wish;
  /**
   * The full member list, computed on the first attempt. It is retried unchanged until it is
   * applied or permanently rejected, even if other changes make it stale.
   */
  held: ConfigurationChange | null;
}

/** The targets of fault injection: the processes and the operator. */
export type FaultTargets = Pick<Run, "fleet"> & { readonly operator: Operator };

export type Operator = ReturnType<typeof createOperator>;

const ASK_EVERY_US = 100_000;
/**
 * Delay before a removed node is shut down. Until then it runs, possibly unaware of its removal.
 */
const RETIRE_AFTER_US = 300_000;

export function createOperator(run: Omit<Run, "chance">) {
  const { timeline, checker, counts, fleet, swarm, log } = run;
  const wishes: Task[] = [];
  let stopped = false;

  function work(): void {
    const task = wishes.shift();
    if (stopped || task === undefined) return;
    if (!attempt(task)) wishes.push(task);
    timeline.after(ASK_EVERY_US, work);
  }

  /** Attempts the next step of a task. Returns true if the task is finished or impossible. */
  function attempt(task: Task): boolean {
    const leader = leaderOf(fleet);
    if (leader === null || !task.wish.joining.every(isReady)) return false;
    const { index, configuration } = leader.configuration;
    const change = task.held ?? nextChange(task.wish, configuration);
    if (change === "impossible") return true;
    if (change === null) {
      if (index > checker.commitIndex || configuration.votersOutgoing.length > 0) return false;
      retireLeavers(task.wish);
      return true;
    }
    if (change.kind === "replace") task.held = change;
    leader.changeMembers(change, (answer) => heard(answer, change, task));
    return false;
  }

  /**
   * Returns false for a second founder that has not bootstrapped yet, which would join normally.
   */
  function isReady(nodeId: number): boolean {
    const joiner = fleet.find(nodeId);
    return joiner === undefined || !joiner.stranger || joiner.appliedIndex() > 0;
  }

  function heard(answer: ChangeAnswer, change: ConfigurationChange, task: Task): void {
    if (answer !== "not now") task.held = null;
    if (answer !== "done") return;
    counts.add(`membership: ${change.kind}`);
    log?.(`membership change applied: ${textOf(change)}`);
  }

  function retireLeavers({ leaving }: Wish): void {
    for (const nodeId of leaving) {
      timeline.after(RETIRE_AFTER_US, () => {
        if (!stopped) fleet.find(nodeId)?.retire();
      });
    }
  }

  /** Returns the next configuration change for a request, or null if the request is complete. */
  function nextChange(
    { joining, leaving, atOnce }: Wish,
    { voters, learners, addresses }: Configuration,
  ): ConfigurationChange | "impossible" | null {
    const joiner = joining.find((nodeId) => !voters.includes(nodeId));
    const leaver = leaving.find((nodeId) => voters.includes(nodeId) || learners.includes(nodeId));
    const next = [
      ...voters.filter((nodeId) => !leaving.includes(nodeId)),
      ...joining.filter((nodeId) => !voters.includes(nodeId)),
    ];
    if (joiner === undefined && leaver === undefined) return null;
    // A change that leaves no usable majority could never be committed.
    const alive = next.filter((nodeId) => fleet.isUsable(nodeId)).length;
    if (alive * 2 <= next.length) return "impossible";
    // An ID cannot be reused after a concurrent request has removed it.
    if (joining.some((nodeId) => isGone(nodeId, voters, learners, addresses))) return "impossible";
    if (atOnce) {
      const all = { ...addresses };
      for (const nodeId of next) all[nodeId] ??= addressOf(nodeId);
      return { kind: "replace", voters: next, learners: [], addresses: all };
    }
    if (joiner === undefined) return { kind: "remove", nodeId: leaver! };
    if (learners.includes(joiner)) return { kind: "promote", nodeId: joiner };
    return { kind: "add-learner", nodeId: joiner, address: addressOf(joiner) };
  }

  return {
    /** True if the maximum number of concurrent requests is pending. */
    get busy(): boolean {
      return wishes.length >= swarm.operators;
    },
    wish(wish: Wish): void {
      for (const nodeId of wish.joining) fleet.join(nodeId).start();
      wishes.push({ wish, held: null });
      if (wishes.length === 1) timeline.after(1, work);
    },
    /** Replaces the pending request to add a node with a request to remove it. */
    dismiss(nodeId: number): void {
      const at = wishes.findIndex(({ wish }) => wish.joining.includes(nodeId));
      const wish = { joining: [], leaving: [nodeId], atOnce: false };
      if (at >= 0) wishes[at] = { wish, held: null };
    },
    /** Permanently stops the operator. */
    stop(): void {
      stopped = true;
    },
  };
}

function isGone(
  nodeId: number,
  voters: readonly number[],
  learners: readonly number[],
  addresses: Configuration["addresses"],
): boolean {
  const isMember = voters.includes(nodeId) || learners.includes(nodeId);
  return !isMember && Object.keys(addresses).some((known) => Number(known) >= nodeId);
}

function textOf(change: ConfigurationChange): string {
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
