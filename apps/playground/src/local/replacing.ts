/**
 * A node that lost its data directory takes no part any more. It is removed, and a new member takes
 * its place, as a person would do it, as soon as a leader can commit that.
 */
import { ConnectError } from "@connectrpc/connect";
import {
  leaderOf,
  listWords,
  reachesMajority,
  votersOf,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import type { Cluster } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { Membership } from "./membership.ts";

export interface ReplacingOptions {
  readonly cluster: Pick<Cluster, "frozen" | "leader" | "processes">;
  readonly stream: Pick<ObservationStream, "onChange" | "emit">;
  readonly membership: Pick<Membership, "removeLost" | "addAt" | "isLeaving">;
  /** Reports to people who don't look at the page. */
  readonly report: (text: string) => void;
  readonly nowMs: () => number;
}

/** A failed attempt is repeated after this time. */
export const AGAIN_MS = 10_000;

interface Lost {
  readonly nodeId: number;
  readonly address: string;
  /** It is out of the configuration; what is left is to add the new one. */
  removed: boolean;
  /** The problem as last reported; null: nothing was tried yet. */
  problem: string | null;
  tryAtMs: number;
}

/** From now on, until `stream` is closed. */
export function replaceLostNodes(options: ReplacingOptions): void {
  const { cluster, stream, membership, report, nowMs } = options;
  const lost = new Map<number, Lost>();
  let busy = false;
  let majorityLost = false;

  /** As reported by the present process, not by an earlier one: the directory may be back. */
  function isLost({ nodeId, incarnation, exclusion }: ClusterNode): boolean {
    const process = cluster.processes().find((each) => each.nodeId === nodeId);
    const isCurrent = process?.health === "running" && process.incarnation === incarnation;
    return exclusion === "forgotten" && isCurrent && !membership.isLeaving(nodeId);
  }

  function note({ nodes }: ClusterView): void {
    const found = nodes.filter(isLost);
    for (const { nodeId, removed } of lost.values()) {
      if (!removed && !found.some((node) => node.nodeId === nodeId)) lost.delete(nodeId);
    }
    for (const { nodeId, address } of found) {
      if (lost.has(nodeId)) continue;
      lost.set(nodeId, { nodeId, address, removed: false, problem: null, tryAtMs: 0 });
    }
  }

  function announce(
    lostId: number,
    successorId: number | null,
    problem: string,
    text: string,
  ): void {
    stream.emit(0, 1, { kind: "replacement-changed", lostId, successorId, problem });
    report(text);
  }

  async function replace(node: Lost): Promise<void> {
    const { nodeId, address } = node;
    if (node.problem === null) {
      const text = `Node ${nodeId} takes no part: its data directory was lost. It is being replaced.`;
      announce(nodeId, null, "", text);
    }
    try {
      if (!node.removed) {
        const kept = await membership.removeLost(nodeId);
        node.removed = true;
        if (kept !== null) report(`What was in the directory of node ${nodeId} is now in ${kept}`);
      }
      const successorId = await membership.addAt(address);
      lost.delete(nodeId);
      const text = `Node ${successorId} took the place of node ${nodeId}, and gets what the others know.`;
      announce(nodeId, successorId, "", text);
    } catch (error) {
      const problem = ConnectError.from(error).rawMessage;
      node.tryAtMs = nowMs() + AGAIN_MS;
      if (problem === node.problem) return;
      node.problem = problem;
      const text = `Node ${nodeId} can't be replaced yet, and it is tried again: ${problem}`;
      announce(nodeId, null, problem, text);
    }
  }

  /** Then no leader will ever replace anybody, and a person has to decide. */
  function noteMajority(view: ClusterView): void {
    const voters = votersOf(view);
    const gone = view.nodes.filter((node) => voters.includes(node.nodeId) && isLost(node));
    const isMajority = gone.length * 2 >= voters.length && gone.length > 0;
    if (isMajority && !majorityLost) {
      const problem =
        `the data directories of ${listWords(gone.map(({ nodeId }) => nodeId))} are lost, and the ` +
        "others are no majority; one of them can go on alone: see docs/recovery.md";
      for (const { nodeId } of gone) {
        announce(nodeId, null, problem, `Node ${nodeId} can't be replaced: ${problem}`);
      }
    }
    majorityLost = isMajority;
  }

  stream.onChange((view) => {
    noteMajority(view);
    if (busy || cluster.frozen() || cluster.leader() === undefined) return;
    const leader = leaderOf(view);
    if (leader === undefined || !reachesMajority(view, leader)) return;
    note(view);
    const next = [...lost.values()].find(({ tryAtMs }) => tryAtMs <= nowMs());
    if (next === undefined) return;
    busy = true;
    void replace(next).finally(() => {
      busy = false;
    });
  });
}
