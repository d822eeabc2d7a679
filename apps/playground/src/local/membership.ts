/**
 * Adds and removes local nodes while the cluster runs. A new node joins as a learner and is
 * promoted once it has caught up. A removed node leaves the configuration before its process is
 * stopped.
 */
import { mostUpToDateNode, nodeById, wipeReportOf } from "@raftarium/observer";
import type { NodeSpec } from "@raftarium/supervisor";
import { createSerialQueue, sleep } from "../base/clock.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import type { ClusterController } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { createMemberChanges, type MemberChanges } from "./member-changes.ts";
import type { StoredMember } from "./members-file.ts";
import { createMembershipChecks } from "./membership-checks.ts";
import { createLearnerPromoter } from "./promotion.ts";
import { unavailable, failedPrecondition } from "../base/errors.ts";

export interface MembershipOptions {
  readonly cluster: ClusterController;
  readonly stream: ObservationStream;
  readonly directory: ClusterDirectory;
  readonly specOf: (node: StoredMember) => NodeSpec;
}

const POLL_MS = 50;
/** How long to wait for a removed leader to report that it has stepped down. */
const STEP_DOWN_MS_MAX = 1_000;

export type MembershipManager = ReturnType<typeof createMembershipManager>;

export function createMembershipManager(options: MembershipOptions) {
  const { cluster, stream, directory } = options;
  const shutdown = new AbortController();
  const checks = createMembershipChecks(cluster, stream);
  const changes = createMemberChanges(cluster, shutdown.signal);
  const onVoter = (nodeId: number) => directory.joined(nodeId);
  const promotion = createLearnerPromoter({
    cluster,
    stream,
    changes,
    onVoter,
    shutdown: shutdown.signal,
  });
  const removing = new Set<number>();
  const enqueue = createSerialQueue();

  /** Joins run one at a time, because each allocates an id and an address. */
  const join = (operation: string, preferredAddress?: string): Promise<number> =>
    enqueue(() => {
      checks.requireCapacity(operation);
      return startLearner(options, changes, operation, preferredAddress);
    });

  async function checkAndRemove(
    operation: string,
    nodeId: number,
    keepsData = false,
  ): Promise<string | null> {
    cluster.process(nodeId);
    checks.requireNotFrozen(operation);
    if (removing.has(nodeId))
      throw failedPrecondition(`cannot ${operation}: it is already being removed`);
    checks.requireRemainingQuorum(operation, nodeId);
    removing.add(nodeId);
    cluster.setLeaving(nodeId, true);
    try {
      return await removeMember(options, changes, operation, nodeId, keepsData);
    } finally {
      removing.delete(nodeId);
      cluster.setLeaving(nodeId, false);
    }
  }

  const promoteInBackground = (nodeId: number) => void promotion.promote(nodeId).catch(() => {});

  return {
    /** Adds a node, and returns its id once it is a voter. */
    async add(): Promise<number> {
      const operation = "add a node";
      checks.requireNotFrozen(operation);
      checks.requireLeader(operation);
      const nodeId = await join(operation);
      await promotion.promoteWithTimeout(nodeId);
      return nodeId;
    },
    remove: async (nodeId: number) => void (await checkAndRemove(`remove node ${nodeId}`, nodeId)),
    /** Replaces a member with a new, empty one at the same address, and returns the new id. */
    async wipe(nodeId: number): Promise<number> {
      const operation = `wipe node ${nodeId}`;
      const { address } = cluster.process(nodeId);
      const learners = mostUpToDateNode(stream.view())?.configuration.learners ?? [];
      await checkAndRemove(operation, nodeId);
      stream.emit(0, 1, wipeReportOf(nodeId));
      const successorId = await join(operation, address);
      if (learners.includes(nodeId)) directory.joined(successorId);
      else await promotion.promoteWithTimeout(successorId);
      return successorId;
    },
    /**
     * Removes a member that lost its data directory. If the member has stored any data since, moves
     * that data aside and returns its new path.
     */
    removeLost(nodeId: number): Promise<string | null> {
      const isEmpty = (nodeById(stream.view(), nodeId)?.lastIndex ?? 0) === 0;
      return checkAndRemove(`replace node ${nodeId}`, nodeId, !isEmpty);
    },
    /**
     * Adds a node, and returns its id as soon as it is running. It is promoted in the background.
     */
    async addAt(address: string): Promise<number> {
      const operation = "add a node";
      checks.requireNotFrozen(operation);
      const nodeId = await join(operation, address);
      promoteInBackground(nodeId);
      return nodeId;
    },
    /** Whether the node is currently being removed. */
    isRemoving: (nodeId: number) => removing.has(nodeId),
    /** Resumes promoting the learners that an earlier playground process added. */
    resume(): void {
      for (const { id, joining } of directory.nodes()) if (joining) promoteInBackground(id);
    },
    /** Resolves once no removal is in progress, so that none deletes the files of a later cluster. */
    async removalsEnded(): Promise<void> {
      while (removing.size > 0) await sleep(POLL_MS);
    },
    close: () => shutdown.abort(),
  };
}

/** Adds and starts a learner, at `preferredAddress` if no member has it. Returns its id. */
async function startLearner(
  options: MembershipOptions,
  changes: MemberChanges,
  operation: string,
  preferredAddress?: string,
): Promise<number> {
  const { cluster, directory, specOf } = options;
  const address = await directory.freeAddress(preferredAddress).catch((error: unknown) => {
    throw unavailable(`cannot ${operation}: ${(error as Error).message}`);
  });
  const nodeId = await changes.add(operation, address);
  try {
    directory.add(nodeId, address);
  } catch (error) {
    await changes.remove(operation, nodeId).catch(() => {});
    throw failedPrecondition((error as Error).message);
  }
  cluster.add(specOf({ id: nodeId, address }));
  try {
    await cluster.restart(nodeId);
  } catch (error) {
    // If the node is running, only the delivery of its settings timed out, and they will be resent.
    // Otherwise remove the new member again.
    if (cluster.process(nodeId).health !== "running") {
      await removeMember(options, changes, operation, nodeId).catch(() => {});
      throw error;
    }
  }
  return nodeId;
}

/**
 * Removes a node from the configuration, stops its process and deletes its files. If the node's
 * data is kept, returns the path that it was moved to, and otherwise null.
 */
async function removeMember(
  { cluster, stream, directory }: MembershipOptions,
  changes: MemberChanges,
  operation: string,
  nodeId: number,
  keepsData = false,
): Promise<string | null> {
  await changes.remove(operation, nodeId);
  // Give a removed leader time to report that it stepped down before its process is stopped.
  const deadlineMs = performance.now() + STEP_DOWN_MS_MAX;
  const leads = () =>
    cluster.process(nodeId).health === "running" &&
    nodeById(stream.view(), nodeId)?.role === "leader";
  while (leads() && performance.now() <= deadlineMs) await sleep(POLL_MS);
  await cluster.remove(nodeId);
  const kept = keepsData ? directory.setAside(nodeId) : null;
  directory.remove(nodeId);
  return kept;
}
