/**
 * Changes the membership of an interactive cluster in the same way as the playground. A new node is
 * a learner until it catches up, and a node is removed from the configuration before it is stopped.
 */
import {
  findMembershipRefusal,
  formatUnknownOutcome,
  trackPendingChanges,
  type BeginChange,
  type MembershipChange,
} from "@raftarium/faults";
import { wipeReportOf } from "@raftarium/observer";
import type { Configuration, ConfigurationChange } from "@raftarium/raft";
import { addressOf, leaderOf } from "@raftarium/sim-environment/environment/fleet";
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
  readonly finishesLateChanges: boolean;
}

interface NewNodeOptions {
  /** If true, the node gets healthy links and is promoted, as in versions up to 0.8.0. */
  readonly isLegacy: boolean;
  readonly replaces: "voter" | "learner" | null;
}

export type ActionResultCallback = (result: ActionResult) => void;

/** Forwards only the first result. A change that has timed out has a second one when it ends. */
export function once(done: ActionResultCallback): ActionResultCallback {
  let isDone = false;
  return (result) => {
    if (isDone) return;
    isDone = true;
    done(result);
  };
}

const POLL_US = 50_000;
/** Minimum interval between retries of a membership change. */
const RETRY_US = 250_000;
const CHANGE_US_MAX = 20_000_000;
const BEHIND_MAX = 1000;

export class MembershipChanger {
  readonly #ports: MembershipChangerPorts;
  readonly #begin: BeginChange = trackPendingChanges((body) => this.#ports.emit(0, body));

  constructor(ports: MembershipChangerPorts) {
    this.#ports = ports;
  }

  add(isLegacy: boolean, done: ActionResultCallback): void {
    if (this.#admit("add a node", { kind: "add" }, done))
      this.#add({ isLegacy, replaces: null }, done);
  }

  /** Returns true if the change may begin, and otherwise rejects it. */
  #admit(
    operation: string,
    change: MembershipChange,
    done: ActionResultCallback,
    voters = leaderOf(this.#ports.fleet)?.configuration.configuration.voters,
  ): boolean {
    const { fleet } = this.#ports;
    const reason = findMembershipRefusal(change, {
      voters,
      nodeCount: fleet.all.filter(({ retired }) => !retired).length,
      isAvailable: (nodeId) => fleet.find(nodeId)?.health === "running",
    });
    if (reason !== null) rejectAction(operation, reason, done);
    return reason === null;
  }

  #add({ isLegacy, replaces }: NewNodeOptions, done: ActionResultCallback): void {
    const { fleet, joinLinks, joinSite } = this.#ports;
    const operation = "add a node";
    const nodeId = fleet.nextId;
    if (nodeId === null)
      return rejectAction(operation, "expected an unused id, found none; start over", done);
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
    if (!this.#admit(operation, { kind: "remove", nodeId }, done)) return;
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
      // A successor waits for the next leader, so only the number of nodes is checked.
      if (!this.#admit("add a node", { kind: "add" }, done, [])) return;
      this.#add({ isLegacy, replaces: learners.includes(nodeId) ? "learner" : "voter" }, done);
    });
  }

  setVoters(voters: readonly number[], done: ActionResultCallback): void {
    const leader = leaderOf(this.#ports.fleet);
    const operation = "change who votes";
    if (!this.#admit(operation, { kind: "set-voters" }, done) || leader === null) return;
    const { configuration } = leader.configuration;
    const members = [...configuration.voters, ...configuration.learners];
    const learners = members.filter((nodeId) => !voters.includes(nodeId));
    const { addresses } = configuration;
    this.#change(operation, { kind: "replace", voters, learners, addresses }, done);
  }

  /** Reports an operation as pending until the returned callback is called. */
  #track(operation: string, done: ActionResultCallback): ActionResultCallback {
    const end = this.#begin(operation);
    return (result) => {
      end();
      done(result);
    };
  }

  /** Proposes a change to the current leader until it is applied or rejected. */
  #change(operation: string, change: ConfigurationChange, respond: ActionResultCallback): void {
    const done = this.#track(operation, respond);
    const { timeline, fleet, finishesLateChanges } = this.#ports;
    const untilUs = timeline.nowUs() + CHANGE_US_MAX;
    const attempt = (): void => {
      if (timeline.nowUs() > untilUs) {
        const timeout = { ok: false, message: formatUnknownOutcome(operation) };
        if (!finishesLateChanges) return done(timeout);
        respond(timeout);
      }
      const leading = leaderOf(fleet);
      if (leading === null) return timeline.after(RETRY_US, attempt);
      // An earlier attempt may have succeeded even though the leader at that time could not
      // respond.
      const { configuration, index } = leading.configuration;
      if (isDone(change, configuration)) {
        const mustWait =
          finishesLateChanges && (leading.running?.node.status().commitIndex ?? 0) < index;
        return mustWait ? timeline.after(RETRY_US, attempt) : done(ACTION_SUCCEEDED);
      }
      let isOpen = true;
      // A leader that is cut off, paused or killed never responds, so the change must move on.
      const retryIfStuck = (): void => {
        if (!isOpen) return;
        isOpen = leaderOf(fleet) === leading && timeline.nowUs() <= untilUs;
        if (isOpen) timeline.after(RETRY_US, retryIfStuck);
        else attempt();
      };
      if (finishesLateChanges) timeline.after(RETRY_US, retryIfStuck);
      leading.changeMembers(change, (result) => {
        if (!isOpen) return;
        isOpen = false;
        if (result === "done") done(ACTION_SUCCEEDED);
        else if (result === "not now") timeline.after(RETRY_US, attempt);
        else rejectAction(operation, "expected a change that fits the members as they are", done);
      });
    };
    attempt();
  }

  #promote(nodeId: number, respond: ActionResultCallback): void {
    const done = this.#track("add a node", respond);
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
