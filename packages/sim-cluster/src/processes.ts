/**
 * Applies process actions, such as crash and pause, with the same errors as the real supervisor.
 */
import { endedTermOf, type Health, type ObservationBody } from "@raftarium/observer";
import { addressOf, type Fleet } from "@raftarium/sim-environment/environment/fleet";
import type { ProcessHealth } from "@raftarium/sim-environment/base/environment";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { ACTION_SUCCEEDED, rejectAction, type ActionResultCallback } from "./membership.ts";
import type { ClusterServices } from "./options.ts";

/** The health states in which each action is allowed. */
const ALLOWED = {
  crash: ["starting", "running", "paused"],
  stop: ["starting", "running", "paused"],
  restart: ["stopped", "crashed"],
  pause: ["running"],
  resume: ["paused"],
  campaign: ["running"],
  snapshot: ["running"],
  "transfer-leadership": ["running"],
} satisfies Record<string, readonly Health[]>;

interface ProcessAction {
  readonly kind: keyof typeof ALLOWED;
  readonly nodeId: number;
}

const VERBS: Partial<Record<ProcessAction["kind"], string>> = {
  restart: "start",
  campaign: "time out",
  snapshot: "take a snapshot of",
  "transfer-leadership": "hand leadership to",
};

/** Maximum time that a stopping leader waits for its leadership transfer. */
const HANDOVER_US_MAX = 1_500_000;
const POLL_US = 10_000;

/** Describes how a process exited. */
interface ExitStatus {
  readonly health: "stopped" | "crashed";
  readonly cause: string;
  readonly lastWords: string;
}

const DISK_FAILURE: ExitStatus = {
  health: "crashed",
  cause: "exit 1",
  lastWords: "the disk has failed",
};
const KILLED: ExitStatus = { health: "crashed", cause: "SIGKILL", lastWords: "" };
const HALTED: ExitStatus = { health: "crashed", cause: "halted", lastWords: "" };
const STOPPED: ExitStatus = { health: "stopped", cause: "", lastWords: "" };

/** Describes a failed assertion, which is an expected result of removing a rule from Raft. */
function haltViolationOf(nodeId: number): ObservationBody {
  const explanation = `node ${nodeId} halted in a state that correct Raft rules out`;
  return { kind: "invariant-violated", invariant: "internal consistency", explanation };
}

/** @param bug describes the bug that every node has, if any. */
export function createProcessActions({ timeline, fleet, emit }: ClusterServices, bug?: string) {
  /** The exit status of each process that is exiting or has exited. */
  const exits = new Map<number, ExitStatus>();

  function act(
    action: ProcessAction,
    done: ActionResultCallback,
    leader: VirtualProcess | null,
  ): void {
    const { kind, nodeId } = action;
    const process = fleet.find(nodeId)!;
    const operation = `${VERBS[kind] ?? kind} node ${nodeId}`;
    const health = process.health === "crashed" ? exitStatusOf(nodeId).health : process.health;
    const allowed: readonly Health[] = ALLOWED[kind];
    if (!allowed.includes(health)) {
      const problem = `expected it to be ${allowed.join(" or ")}, but it is ${health}`;
      return rejectAction(operation, problem, done);
    }
    switch (kind) {
      case "crash":
        end(process, KILLED);
        break;
      case "restart":
        process.start();
        break;
      case "pause":
        process.pause();
        break;
      case "resume":
        process.resume();
        break;
      case "stop":
        return stop(process, done);
      case "campaign":
        process.inside(({ node }) => node.campaign(endedTermIn(fleet)));
        break;
      case "snapshot":
        process.inside(({ node }) => node.requestSnapshot());
        break;
      case "transfer-leadership":
        if (leader === null) {
          return rejectAction(operation, "expected a leader that could, but there is none", done);
        }
        if (leader === process) return rejectAction(operation, "it is the leader already", done);
        leader.inside(({ node }) => node.transferLeadership(nodeId));
        break;
    }
    done(ACTION_SUCCEEDED);
  }

  function end(process: VirtualProcess, end: ExitStatus = STOPPED): void {
    exits.set(process.nodeId, end);
    process.kill();
  }

  /** Marks a node as crashed from the start, because it was down in the cluster that was copied. */
  function markDown(nodeId: number, cause = KILLED.cause): void {
    exits.set(nodeId, { ...KILLED, cause });
    healthChanged(nodeId, "crashed");
  }

  function markHalted(nodeId: number): void {
    exits.set(nodeId, HALTED);
    emit(0, haltViolationOf(nodeId));
  }

  function healthChanged(nodeId: number, health: ProcessHealth): void {
    const process = { pid: 0, address: addressOf(nodeId), ...(bug !== undefined && { bug }) };
    if (health === "crashed") {
      emit(nodeId, { kind: "health-changed", ...process, ...exitStatusOf(nodeId) });
      return;
    }
    exits.delete(nodeId);
    const body = { health, ...process, cause: "", lastWords: "" };
    emit(nodeId, { kind: "health-changed", ...body });
  }

  function exitStatusOf(nodeId: number): ExitStatus {
    return exits.get(nodeId) ?? DISK_FAILURE;
  }

  /** Simulates SIGTERM. A leader transfers leadership before it exits. */
  function stop(process: VirtualProcess, done: ActionResultCallback): void {
    const { incarnation } = process;
    // A paused process cannot handle SIGTERM until it resumes.
    process.resume();
    if (process.isLeader()) transferToSuccessor(process);
    const untilUs = timeline.nowUs() + HANDOVER_US_MAX;
    const poll = (): void => {
      if (process.incarnation !== incarnation || process.health === "crashed")
        return done(ACTION_SUCCEEDED);
      if (process.isLeader() && timeline.nowUs() < untilUs) return timeline.after(POLL_US, poll);
      end(process);
      done(ACTION_SUCCEEDED);
    };
    poll();
  }

  return { act, end, markDown, markHalted, healthChanged };
}

const UNKNOWN_STATUS = { role: "follower", term: 0, leaderId: null } as const;

function endedTermIn({ all }: Fleet): number | null {
  const nodes = all.map(({ nodeId, health, running }) => ({
    ...(running?.node.basicStatus() ?? UNKNOWN_STATUS),
    nodeId,
    health,
  }));
  return endedTermOf(nodes);
}

/** Transfers leadership to the active voter with the longest log, if there is one. */
function transferToSuccessor(leader: VirtualProcess): void {
  const { progress = [], configuration } = leader.running?.node.status() ?? {};
  const successor = progress
    .filter((peer) => peer.recentlyActive && configuration?.voters.includes(peer.nodeId))
    .toSorted((a, b) => b.matchIndex - a.matchIndex)[0];
  if (successor !== undefined)
    leader.inside(({ node }) => node.transferLeadership(successor.nodeId));
}
