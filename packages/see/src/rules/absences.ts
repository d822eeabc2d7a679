/**
 * Verifies the findings which claim that other nodes had not yet done something, such as storing an
 * entry. Lines may be read out of order, so a node counts only if it still had not done so at each
 * of its events that may precede the finding.
 */
import type { NodeId } from "@raftarium/raft";
import type { NodeNames } from "../node-names.ts";
import type { InputPosition } from "../skips.ts";

/** When an event happened. */
export interface Moment {
  readonly position: InputPosition;
  /** The event's own timestamp, or else the time on the run's clock. */
  readonly us: number;
  /** True if `us` was printed, and no message has shown that its clock needs a correction. */
  readonly isClockPlausible: boolean;
}

/** A finding is `suggested` if it holds in the order of the timestamps, but not in every order. */
export type Proof = "proven" | "suggested" | "refuted";

type NodePredicate = (nodeId: NodeId) => boolean;

interface Claim {
  readonly moment: Moment;
  readonly lacks: NodePredicate;
  /** The proof for each node in `lacks` stays open until that node's events settle it. */
  readonly nodes: Map<NodeId, Proof | "open">;
}

const OPEN_CLAIMS_MAX = 200;

export class Absences {
  readonly #names: NodeNames;
  readonly #now: () => Moment;
  readonly #open = new Set<Claim>();

  constructor(names: NodeNames, now: () => Moment) {
    this.#names = names;
    this.#now = now;
  }

  /**
   * Claims that `lacks` holds for enough nodes at the current event. Returns null if it does not, or
   * else a function that says what the lines read so far make of the claim.
   */
  claim(lacks: NodePredicate, isEnough: (lacks: NodePredicate) => boolean): (() => Proof) | null {
    if (this.#open.size >= OPEN_CLAIMS_MAX || !isEnough(lacks)) return null;
    const lacking = this.#names.nodes().filter(({ nodeId }) => lacks(nodeId));
    const nodes: Claim["nodes"] = new Map(lacking.map(({ nodeId }) => [nodeId, "open"]));
    this.#open.add({ moment: this.#now(), lacks, nodes });
    // A node's file may end early, which only the messages in the other files reveal.
    const isProven: NodePredicate = (id) =>
      nodes.get(id) === "open" ? lacks(id) : nodes.get(id) === "proven";
    const isSuggested: NodePredicate = (id) => isProven(id) || nodes.get(id) === "suggested";
    return () => (isEnough(isProven) ? "proven" : isEnough(isSuggested) ? "suggested" : "refuted");
  }

  /** Updates the open claims after a step of a node. */
  take(nodeId: NodeId): void {
    for (const claim of this.#open) {
      const { moment, lacks, nodes } = claim;
      if (nodes.get(nodeId) !== "open") continue;
      const now = this.#now();
      const isLaterByClock = moment.isClockPlausible && now.isClockPlausible && now.us > moment.us;
      if (follows(now, moment)) nodes.set(nodeId, "proven");
      else if (!lacks(nodeId)) nodes.set(nodeId, isLaterByClock ? "suggested" : "refuted");
      if (![...nodes.values()].includes("open")) this.#open.delete(claim);
    }
  }
}

/** Returns true if an event follows another in every order that the files allow. */
function follows({ position, us }: Moment, other: Moment): boolean {
  const { source, line } = other.position;
  // One file has one clock, but concurrent threads may print its lines out of order.
  return position.source === source ? us >= other.us : (position.past[source] ?? 0) >= line;
}
