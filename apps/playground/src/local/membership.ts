/**
 * Adds and removes local nodes while the cluster runs. A new node joins as a learner and is
 * promoted once it has caught up. A removed node leaves the configuration before its process is
 * stopped.
 *
 * A change is stored before it is proposed, and each of its steps can be repeated. It therefore
 * outlasts its request's timeout and this process, until it commits or the leader refuses it.
 */
import { ConnectError } from "@connectrpc/connect";
import {
  findMembershipRefusal,
  trackPendingChanges,
  type BeginChange,
  type MembershipChange,
} from "@raftarium/faults";
import { isExcluded, leaderOf, nodeById, wipeReportOf } from "@raftarium/observer";
import type { NodeSpec } from "@raftarium/supervisor";
import { Retry, retryChange } from "@raftarium/system/retry-change";
import { createSerialQueue, sleep } from "../base/clock.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import type { ClusterController } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import {
  createMemberChanges,
  retryAfter,
  type MemberChanges,
  type OnOverdue,
} from "./member-changes.ts";
import type { PendingAddition, PendingRemoval, StoredMember } from "./members-file.ts";
import { promoteLearner } from "./promotion.ts";
import { unavailable, failedPrecondition } from "../base/errors.ts";

export interface MembershipOptions {
  readonly cluster: ClusterController;
  readonly stream: ObservationStream;
  readonly directory: ClusterDirectory;
  readonly specOf: (node: StoredMember) => NodeSpec;
  /** Prints a message on the terminal. */
  readonly report: (text: string) => void;
}

const POLL_MS = 50;
/** The interval at which the nodes are compared with the leader's configuration. */
const RECONCILE_MS = 500;
/** How long to wait for a removed leader to report that it has stepped down. */
const STEP_DOWN_MS_MAX = 1_000;
const ADD = "add a node";
const VERBS = { remove: "remove", wipe: "wipe", lost: "replace" } as const;

const keepWaiting: OnOverdue = () => {};

export class MembershipManager {
  readonly #options: MembershipOptions;
  /** After it aborts, no step may touch the directory, which a later cluster may be using. */
  readonly #shutdown = new AbortController();
  readonly #changes: MemberChanges;
  /** Addresses are allocated one at a time, so that no two additions get the same. */
  readonly #enqueue = createSerialQueue();
  readonly #begin: BeginChange = trackPendingChanges((body) =>
    this.#options.stream.emit(0, 1, body),
  );

  constructor(options: MembershipOptions) {
    this.#options = options;
    this.#changes = createMemberChanges(options.cluster, this.#shutdown.signal);
  }

  /** Adds a node, and returns its id once it is a voter. */
  readonly add = async (): Promise<number> => {
    const { directory, stream } = this.#options;
    const addition = await this.#enqueue(async () => {
      const {
        voters = [],
        learners = [],
        addresses = {},
      } = leaderOf(stream.view())?.configuration ?? {};
      const taken = [...voters, ...learners].flatMap((nodeId) => addresses[nodeId] ?? []);
      const address = await directory.freeAddress(taken).catch((error: Error) => {
        throw unavailable(`cannot ${ADD}: ${error.message}`);
      });
      this.#check(ADD, { kind: "add" });
      const pending = { address, staysLearner: false };
      directory.beginAddition(pending);
      return pending;
    });
    return this.#respond(ADD, async (onOverdue) =>
      this.#promote(await this.#join(ADD, addition, onOverdue), onOverdue),
    );
  };

  readonly remove = async (nodeId: number): Promise<void> => {
    const operation = `remove node ${nodeId}`;
    // `#reconcile` drops a member without a process.
    if (this.#options.cluster.unmanagedIds().includes(nodeId)) {
      return this.#respond(operation, (onOverdue) =>
        this.#changes.remove(operation, nodeId, onOverdue),
      );
    }
    const removal = this.#beginRemoval(nodeId, "remove");
    await this.#respond(operation, (onOverdue) => this.#leave(nodeId, removal, onOverdue));
  };

  /** Replaces a member with a new, empty one at the same address, and returns the new id. */
  readonly wipe = async (nodeId: number): Promise<number> => {
    const removal = this.#beginRemoval(nodeId, "wipe");
    return this.#respond(`wipe node ${nodeId}`, async (onOverdue) =>
      this.#promote((await this.#leave(nodeId, removal, onOverdue))!, onOverdue),
    );
  };

  /** Replaces a member that lost its data directory. Returns the new id once its process runs. */
  async replaceLost(nodeId: number): Promise<number> {
    const removal = this.#beginRemoval(nodeId, "lost");
    const successorId = await this.#leave(nodeId, removal, keepWaiting).finally(
      this.#begin(`replace node ${nodeId}`),
    );
    this.#finish(ADD, Promise.resolve(successorId));
    return successorId!;
  }

  isRemoving(nodeId: number): boolean {
    return this.#stored(nodeId)?.leaving !== undefined;
  }

  /** Returns a function that resumes the changes which are pending now, and begins to reconcile. */
  prepareResume(): () => void {
    const { directory } = this.#options;
    const [nodes, additions] = [directory.nodes(), directory.additions()];
    return () => {
      for (const { id, joining, leaving } of nodes) {
        if (leaving !== undefined)
          this.#finish(
            `${VERBS[leaving.reason]} node ${id}`,
            this.#leave(id, leaving, keepWaiting),
          );
        if (joining) this.#finish(ADD, Promise.resolve(id));
      }
      for (const addition of additions) this.#finish(ADD, this.#join(ADD, addition, keepWaiting));
      void this.#reconcileUntilClosed();
    };
  }

  close(): void {
    this.#shutdown.abort(unavailable("the playground is stopping, so the outcome is unknown"));
  }

  #stored(nodeId: number): StoredMember | undefined {
    return this.#options.directory.nodes().find(({ id }) => id === nodeId);
  }

  readonly #reportFailure = (error: unknown): void => {
    if (this.#shutdown.signal.aborted) return;
    this.#options.report(`A membership change has ended: ${ConnectError.from(error).rawMessage}`);
  };

  /** Completes a change that no request waits for, and promotes the node that `step` returns. */
  #finish(operation: string, step: Promise<number | null>): void {
    step
      .then((nodeId) => (nodeId === null ? null : this.#promote(nodeId, keepWaiting)))
      .finally(this.#begin(operation))
      .catch(this.#reportFailure);
  }

  /** Settles as `run` does, but rejects as soon as a step is overdue. The change then continues. */
  #respond<T>(operation: string, run: (onOverdue: OnOverdue) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let onFailure: (error: unknown) => void = reject;
      const onOverdue: OnOverdue = (status) => {
        onFailure = this.#reportFailure;
        reject(unavailable(`${status}. The playground keeps trying.`));
      };
      run(onOverdue)
        .finally(this.#begin(operation))
        .then(resolve, (error: unknown) => onFailure(error));
    });
  }

  #check(operation: string, change: MembershipChange): void {
    const { cluster, stream, directory } = this.#options;
    this.#shutdown.signal.throwIfAborted();
    const view = stream.view();
    const reason = cluster.frozen()
      ? "expected the cluster to be running, but it is frozen; thaw it first"
      : findMembershipRefusal(change, {
          voters: cluster.leader() && leaderOf(view)?.configuration.voters,
          nodeCount:
            cluster.processes().length +
            cluster.unmanagedIds().length +
            directory.additions().length,
          isAvailable: (id) =>
            cluster.processes().some((each) => each.nodeId === id && each.health === "running") &&
            !view.nodes.some((node) => node.nodeId === id && isExcluded(node)),
        });
    if (reason !== null) throw failedPrecondition(`cannot ${operation}: ${reason}`);
  }

  #beginRemoval(nodeId: number, reason: PendingRemoval["reason"]): PendingRemoval {
    const { cluster, stream, directory } = this.#options;
    const operation = `${VERBS[reason]} node ${nodeId}`;
    cluster.process(nodeId);
    if (this.isRemoving(nodeId))
      throw failedPrecondition(`cannot ${operation}: it is already being removed`);
    this.#check(operation, { kind: "remove", nodeId });
    const isLearner = leaderOf(stream.view())?.configuration.learners.includes(nodeId) === true;
    const removal = { reason, staysLearner: isLearner && this.#stored(nodeId)?.joining !== true };
    directory.setLeaving(nodeId, removal);
    return removal;
  }

  /** Executes a pending removal. Returns the id of the node's successor, if it has one. */
  async #leave(
    nodeId: number,
    { reason, staysLearner }: PendingRemoval,
    onOverdue: OnOverdue,
  ): Promise<number | null> {
    const { cluster, stream, directory } = this.#options;
    const { address } = cluster.process(nodeId);
    cluster.setLeaving(nodeId, true);
    try {
      await this.#changes.remove(`${VERBS[reason]} node ${nodeId}`, nodeId, onOverdue);
    } catch (error) {
      cluster.setLeaving(nodeId, false);
      if (!this.#shutdown.signal.aborted) directory.setLeaving(nodeId, undefined);
      throw error;
    }
    const successor = reason === "remove" ? undefined : { address, staysLearner };
    const keepsData = reason === "lost" && (nodeById(stream.view(), nodeId)?.lastIndex ?? 0) > 0;
    await this.#retire(nodeId, keepsData, successor);
    if (successor === undefined) return null;
    if (reason === "wipe") stream.emit(0, 1, wipeReportOf(nodeId));
    return this.#join(`add the successor of node ${nodeId}`, successor, onOverdue);
  }

  /** Stops the process of a former member, and deletes its files or moves its data aside. */
  async #retire(nodeId: number, keepsData: boolean, successor?: PendingAddition): Promise<void> {
    const { cluster, stream, directory, report } = this.#options;
    // Give a removed leader time to report that it stepped down before its process is stopped.
    const deadlineMs = performance.now() + STEP_DOWN_MS_MAX;
    const leads = (): boolean =>
      cluster.process(nodeId).health === "running" &&
      nodeById(stream.view(), nodeId)?.role === "leader";
    while (leads() && performance.now() <= deadlineMs) await sleep(POLL_MS);
    await cluster.remove(nodeId);
    this.#shutdown.signal.throwIfAborted();
    const kept = directory.remove(nodeId, keepsData, successor);
    if (kept !== null) report(`The data of node ${nodeId} was moved to ${kept}`);
  }

  /** Executes a pending addition, and returns the learner's id once its process runs. */
  async #join(operation: string, addition: PendingAddition, onOverdue: OnOverdue): Promise<number> {
    const { cluster, directory, specOf } = this.#options;
    const { address } = addition;
    let nodeId: number | undefined;
    try {
      nodeId = await this.#changes.add(operation, address, onOverdue);
      directory.add(nodeId, address);
    } catch (error) {
      if (nodeId !== undefined) await this.#changes.remove(operation, nodeId, onOverdue);
      if (!this.#shutdown.signal.aborted) directory.cancelAddition(address);
      throw nodeId === undefined ? error : failedPrecondition((error as Error).message);
    }
    cluster.add(specOf({ id: nodeId, address }));
    try {
      await cluster.restart(nodeId);
    } catch (error) {
      // If the node is running, only the delivery of its settings timed out, and they will be resent.
      if (cluster.process(nodeId).health === "running") return nodeId;
      this.#finish(ADD, Promise.resolve(nodeId));
      const reason = (error as Error).message;
      throw unavailable(`node ${nodeId} is a learner, and will vote once restarted: ${reason}`);
    }
    return nodeId;
  }

  /** Promotes a learner unless it is meant to stay one, and returns its id. */
  async #promote(nodeId: number, onOverdue: OnOverdue): Promise<number> {
    if (this.#stored(nodeId)?.joining !== true) return nodeId;
    const options = { ...this.#options, changes: this.#changes, shutdown: this.#shutdown.signal };
    await promoteLearner(options, nodeId, onOverdue);
    this.#options.directory.joined(nodeId);
    return nodeId;
  }

  #reconcileUntilClosed(): Promise<void> {
    const round = async (): Promise<Retry | void> => {
      const next = await this.#reconcile().then(() => new Retry(), retryAfter);
      return this.#shutdown.signal.aborted ? undefined : next;
    };
    return retryChange(RECONCILE_MS, round, (problem) =>
      this.#options.report(
        `A change of the members can't be followed yet (will retry): ${problem}`,
      ),
    );
  }

  /**
   * Follows the changes that no pending change explains, such as those of other clients. The observed
   * leader may be deposed, so a linearizable read confirms each difference.
   */
  async #reconcile(): Promise<void> {
    const { cluster, stream, directory } = this.#options;
    const leader = leaderOf(stream.view());
    if (leader?.configurationCommitted !== true || cluster.frozen()) return;
    const { voters, votersOutgoing, learners, addresses } = leader.configuration;
    const observed = [...voters, ...votersOutgoing, ...learners];
    const knownIds = (): number[] => [
      ...directory.nodes().map(({ id }) => id),
      ...cluster.unmanagedIds(),
    ];
    const isGone = (id: number): boolean =>
      knownIds().includes(id) && !observed.includes(id) && !this.isRemoving(id);
    const isNew = (id: number): boolean =>
      !knownIds().includes(id) &&
      !directory.additions().some(({ address }) => address === addresses[id]);
    const [gone, added] = [knownIds().filter(isGone), observed.filter(isNew)];
    if (gone.length + added.length === 0) return;
    const committed = (await this.#changes.list()).map(({ ID }) => Number(ID));
    this.#shutdown.signal.throwIfAborted();
    for (const id of added) {
      if (committed.includes(id) && isNew(id)) cluster.addUnmanaged(id, addresses[id] ?? "");
    }
    for (const id of gone) {
      if (committed.includes(id) || !isGone(id)) continue;
      if (this.#stored(id) === undefined) await cluster.remove(id);
      else await this.#retire(id, true);
    }
  }
}
