/**
 * Changes the membership of an interactive cluster in the same way as the playground. A new node is
 * a learner until it catches up, and a node is removed from the configuration before it is stopped.
 */
import { NODES_MAX } from "@raftarium/faults";
import { wipeReportOf } from "@raftarium/observer";
import type { Configuration, ConfigurationChange } from "@raftarium/raft";
import { addressOf, leaderOf } from "../environment/fleet.ts";
import type { ClusterServices } from "./options.ts";

export interface ActionResult {
  readonly ok: boolean;
  /** The reason for a rejection. It is empty on success. */
  readonly message: string;
}

export const ACTION_SUCCEEDED: ActionResult = { ok: true, message: "" };

export interface MembershipChangerPorts extends Pick<
  ClusterServices,
  "timeline" | "fleet" | "emit"
> {
  /** Stops the process of a removed node and drops it from the cluster. */
  readonly forget: (nodeId: number) => void;
  /** Gives a new node's links the faults that they inherit. */
  readonly joinLinks: (nodeId: number) => void;
  readonly joinSite: (nodeId: number) => void;
}

interface NewNodeOptions {
  /** If true, the node gets healthy links and is promoted, as in versions up to 0.8.0. */
  readonly isLegacy: boolean;
  readonly replaces: "voter" | "learner" | null;
}

export type ActionResultCallback = (result: ActionResult) => void;

const POLL_US = 50_000;
/** Minimum interval between retries of a membership change. */
const RETRY_US = 250_000;
const CHANGE_US_MAX = 20_000_000;
const BEHIND_MAX = 1000;

export class MembershipChanger {
  readonly #ports: MembershipChangerPorts;

  constructor(ports: MembershipChangerPorts) {
    this.#ports = ports;
  }

  add(isLegacy: boolean, done: ActionResultCallback): void {
    if (leaderOf(this.#ports.fleet) === null) rejectWithoutLeader("add a node", done);
    else this.#add({ isLegacy, replaces: null }, done);
  }

  #add({ isLegacy, replaces }: NewNodeOptions, done: ActionResultCallback): void {
    const { fleet, joinLinks, joinSite } = this.#ports;
    const operation = "add a node";
    const count = fleet.all.filter(({ retired }) => !retired).length;
    const nodeId = fleet.nextId;
    if (count >= NODES_MAX || nodeId === null) {
      const found = `there are ${count}; remove one first`;
      return rejectAction(operation, `expected at most ${NODES_MAX} nodes, and ${found}`, done);
    }
    this.#change(
      operation,
      { kind: "add-learner", nodeId, address: addressOf(nodeId) },
      (result) => {
        if (!result.ok) return done(result);
        // Overlapping requests choose the same id. Joining again would undo the node's faults.
        if (fleet.find(nodeId) === undefined) {
          joinSite(nodeId);
          if (!isLegacy) joinLinks(nodeId);
          fleet.join(nodeId).start();
        } else if (replaces === null && !isLegacy) {
          const found = `but node ${nodeId} was being added; try again`;
          return rejectAction(operation, `expected one new node at a time, ${found}`, done);
        }
        if (replaces === "learner" && !isLegacy) done(ACTION_SUCCEEDED);
        else this.#promote(nodeId, done);
      },
    );
  }

  remove(nodeId: number, done: ActionResultCallback): void {
    const { timeline, fleet, forget } = this.#ports;
    const operation = `remove node ${nodeId}`;
    const voters = leaderOf(fleet)?.configuration.configuration.voters;
    if (voters === undefined) return rejectWithoutLeader(operation, done);
    const left = voters.filter((voter) => voter !== nodeId);
    if (left.length === 0) {
      const found = "but it is the only one; add a node first";
      return rejectAction(operation, `expected another voter to go on without it, ${found}`, done);
    }
    const alive = left.filter((voter) => fleet.find(voter)?.health === "running").length;
    if (alive * 2 <= left.length) {
      const found = `but only ${alive} of ${left.length} do; bring others back first`;
      return rejectAction(
        operation,
        `expected a majority of the voters that are left to run, ${found}`,
        done,
      );
    }
    this.#change(operation, { kind: "remove", nodeId }, (result) => {
      if (!result.ok) return done(result);
      // Give a removed leader time to step down before its process is stopped.
      const untilUs = timeline.nowUs() + 1_000_000;
      const poll = (): void => {
        const leads = fleet.find(nodeId)?.isLeader() === true;
        if (leads && timeline.nowUs() <= untilUs) return timeline.after(POLL_US, poll);
        forget(nodeId);
        done(ACTION_SUCCEEDED);
      };
      // Defer the poll, because this callback may be running inside the process that is being
      // stopped.
      timeline.soon(poll);
    });
  }

  /** Replaces a node with a new one that has no data. A learner's successor stays a learner. */
  replace(nodeId: number, isLegacy: boolean, done: ActionResultCallback): void {
    const learners = leaderOf(this.#ports.fleet)?.configuration.configuration.learners ?? [];
    this.remove(nodeId, (result) => {
      if (!result.ok) return done(result);
      this.#ports.emit(0, wipeReportOf(nodeId));
      this.#add({ isLegacy, replaces: learners.includes(nodeId) ? "learner" : "voter" }, done);
    });
  }

  setVoters(voters: readonly number[], done: ActionResultCallback): void {
    const leader = leaderOf(this.#ports.fleet);
    const operation = "change who votes";
    if (leader === null) return rejectWithoutLeader(operation, done);
    const { configuration } = leader.configuration;
    const members = [...configuration.voters, ...configuration.learners];
    const learners = members.filter((nodeId) => !voters.includes(nodeId));
    const { addresses } = configuration;
    this.#change(operation, { kind: "replace", voters, learners, addresses }, done);
  }

  /** Proposes a change to the current leader until it is applied, is rejected or times out. */
  #change(operation: string, change: ConfigurationChange, done: ActionResultCallback): void {
    const { timeline, fleet } = this.#ports;
    const untilUs = timeline.nowUs() + CHANGE_US_MAX;
    const attempt = (): void => {
      if (timeline.nowUs() > untilUs)
        return rejectAction(operation, "it was not done in time", done);
      const leading = leaderOf(fleet);
      if (leading === null) return timeline.after(RETRY_US, attempt);
      // An earlier attempt may have succeeded even though the leader at that time could not
      // respond.
      if (isDone(change, leading.configuration.configuration)) return done(ACTION_SUCCEEDED);
      leading.changeMembers(change, (result) => {
        if (result === "done") done(ACTION_SUCCEEDED);
        else if (result === "not now") timeline.after(RETRY_US, attempt);
        else rejectAction(operation, "expected a change that fits the members as they are", done);
      });
    };
    attempt();
  }

  #promote(nodeId: number, done: ActionResultCallback): void {
    const { timeline, fleet } = this.#ports;
    let proposedUs = -RETRY_US;
    const poll = (): void => {
      if (fleet.find(nodeId)?.retired === true) {
        return rejectAction("add a node", `node ${nodeId} was removed before it could vote`, done);
      }
      const leading = leaderOf(fleet);
      const status = leading?.running?.node.status();
      if (status?.configuration.voters.includes(nodeId) === true) return done(ACTION_SUCCEEDED);
      const progress = status?.progress.find((peer) => peer.nodeId === nodeId);
      const isClose =
        status !== undefined &&
        progress?.state === "replicate" &&
        status.lastIndex - progress.matchIndex <= BEHIND_MAX;
      if (isClose && timeline.nowUs() - proposedUs >= RETRY_US) {
        proposedUs = timeline.nowUs();
        // Ignore a rejection, because a later poll retries. It only means that the learner fell
        // behind or the leader changed.
        leading?.changeMembers({ kind: "promote", nodeId }, () => undefined);
      }
      timeline.after(POLL_US, poll);
    };
    poll();
  }
}

function isDone(change: ConfigurationChange, { voters, learners }: Configuration): boolean {
  if (change.kind === "replace") {
    const isSame = voters.length === change.voters.length;
    return isSame && change.voters.every((nodeId) => voters.includes(nodeId));
  }
  const isMember = [...voters, ...learners].includes(change.nodeId);
  return change.kind === "remove" ? !isMember : isMember;
}

export function rejectAction(operation: string, reason: string, done: ActionResultCallback): void {
  done({ ok: false, message: `cannot ${operation}: ${reason}` });
}

function rejectWithoutLeader(operation: string, done: ActionResultCallback): void {
  const reason = "expected a leader that a majority follows, but there is none";
  rejectAction(operation, `${reason}; wait for an election, or bring nodes back`, done);
}
