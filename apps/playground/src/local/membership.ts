/**
 * Members that come and go while the cluster runs: a new node joins as a learner and votes once it
 * has caught up; one that leaves is out of the configuration before its process ends.
 */
import { nodeById } from "@raftarium/observer";
import type { NodeSpec } from "@raftarium/supervisor";
import { createTurns, sleep } from "../base/clock.ts";
import type { ClusterDirectory } from "./cluster-directory.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { createMemberChanges, type MemberChanges } from "./member-changes.ts";
import type { MemberPlace } from "./members-file.ts";
import { createMembershipChecks } from "./membership-checks.ts";
import { createPromotion } from "./promotion.ts";
import { failed, notNow } from "../base/errors.ts";

export interface MembershipOptions {
  readonly cluster: Cluster;
  readonly stream: ObservationStream;
  readonly directory: ClusterDirectory;
  readonly specOf: (node: MemberPlace) => NodeSpec;
}

const LOOK_MS = 50;
/** How long to wait for a removed leader to say that it no longer leads. */
const LAST_WORDS_MS_MAX = 1_000;

export type Membership = ReturnType<typeof createMembership>;

export function createMembership(options: MembershipOptions) {
  const { cluster, stream, directory, specOf } = options;
  const ending = new AbortController();
  const checks = createMembershipChecks(cluster, stream);
  const changes = createMemberChanges(cluster, ending.signal);
  const onVoter = (nodeId: number) => directory.joined(nodeId);
  const promotion = createPromotion({ cluster, stream, changes, onVoter, ending: ending.signal });
  const leaving = new Set<number>();
  const inTurn = createTurns();

  /**
   * Creates a running learner, at `wanted` if no other node is there by now. One at a time, because
   * each takes an id and an address.
   */
  const join = (what: string, wanted?: string): Promise<number> =>
    inTurn(async () => {
      const address = await directory.freeAddress(wanted).catch((error: unknown) => {
        throw failed(`cannot ${what}: ${(error as Error).message}`);
      });
      const nodeId = await changes.add(what, address);
      directory.add(nodeId, address);
      cluster.add(specOf({ id: nodeId, address }));
      try {
        await cluster.restart(nodeId);
      } catch (error) {
        // A node that runs but did not take its settings in time will get them again.
        if (cluster.process(nodeId).health !== "running") {
          await expel(options, changes, what, nodeId).catch(() => {});
          throw error;
        }
      }
      return nodeId;
    });

  async function leave(what: string, nodeId: number, keepsData = false): Promise<string | null> {
    cluster.process(nodeId);
    checks.requireTime(what);
    if (leaving.has(nodeId)) throw notNow(`cannot ${what}: it is being removed already`);
    checks.requireOthers(what, nodeId);
    leaving.add(nodeId);
    cluster.setLeaving(nodeId, true);
    try {
      return await expel(options, changes, what, nodeId, keepsData);
    } finally {
      leaving.delete(nodeId);
      cluster.setLeaving(nodeId, false);
    }
  }

  const promoteSoon = (nodeId: number) => void promotion.promote(nodeId).catch(() => {});

  return {
    /** Resolves with the new node's id once it votes. */
    async add(): Promise<number> {
      const what = "add a node";
      checks.requireTime(what);
      checks.requireLeader(what);
      checks.requireRoom(what);
      const nodeId = await join(what);
      await promotion.promoteInTime(nodeId);
      return nodeId;
    },
    remove: async (nodeId: number) => void (await leave(`remove node ${nodeId}`, nodeId)),
    /** Replaces a member by a new one, without data, at the same address. Resolves with its id. */
    async wipe(nodeId: number): Promise<number> {
      const what = `wipe node ${nodeId}`;
      const { address } = cluster.process(nodeId);
      await leave(what, nodeId);
      const successorId = await join(what, address);
      await promotion.promoteInTime(successorId);
      return successorId;
    },
    /**
     * Removes a member that lost its data directory. If its present directory has any data, that is
     * kept: resolves with the path.
     */
    removeLost(nodeId: number): Promise<string | null> {
      const isEmpty = (nodeById(stream.view(), nodeId)?.lastIndex ?? 0) === 0;
      return leave(`replace node ${nodeId}`, nodeId, !isEmpty);
    },
    /** Resolves with the new node's id as soon as it runs; it votes once it has caught up. */
    async addAt(address: string): Promise<number> {
      const what = "add a node";
      checks.requireTime(what);
      checks.requireRoom(what);
      const nodeId = await join(what, address);
      promoteSoon(nodeId);
      return nodeId;
    },
    /** Whether it is being removed just now. */
    isLeaving: (nodeId: number) => leaving.has(nodeId),
    /** Continues what an earlier playground began: nodes that were added and don't vote yet. */
    resume(): void {
      for (const { id, joining } of directory.nodes()) if (joining) promoteSoon(id);
    },
    close: () => ending.abort(),
  };
}

/**
 * Removes a node from the configuration, then ends its process and deletes its files. Resolves with
 * where its data is kept, if it is.
 */
async function expel(
  { cluster, stream, directory }: MembershipOptions,
  changes: MemberChanges,
  what: string,
  nodeId: number,
  keepsData = false,
): Promise<string | null> {
  await changes.remove(what, nodeId);
  // A leader that was removed says so before its process ends, if it can.
  const until = performance.now() + LAST_WORDS_MS_MAX;
  const leads = () =>
    cluster.process(nodeId).health === "running" &&
    nodeById(stream.view(), nodeId)?.role === "leader";
  while (leads() && performance.now() <= until) await sleep(LOOK_MS);
  await cluster.remove(nodeId);
  const kept = keepsData ? directory.setAside(nodeId) : null;
  directory.remove(nodeId);
  return kept;
}
