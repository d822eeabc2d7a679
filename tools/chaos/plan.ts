/** Generates the fault schedule of a chaos run. The same seed always gives the same schedule. */
import { createRandom } from "@raftarium/node";
import type { Random } from "@raftarium/raft";

/** A host id, starting at 1, or the host that is the leader when the fault begins. */
export type FaultTarget = number | "leader";

export type ChaosFault =
  /** A network partition: hosts on different sides cannot reach each other. */
  | { readonly kind: "partition"; readonly sides: readonly (readonly number[])[] }
  /** A network partition in which one host can still reach both sides. */
  | { readonly kind: "bridge"; readonly sides: readonly (readonly number[])[] }
  /** Packets from `sources` to `targets` are dropped. The opposite direction is unaffected. */
  | {
      readonly kind: "one-way";
      readonly sources: readonly number[];
      readonly targets: readonly number[];
    }
  | { readonly kind: "isolate"; readonly target: FaultTarget }
  | { readonly kind: "loss"; readonly percent: number }
  /** The node is killed with SIGKILL and restarted when the fault ends. */
  | { readonly kind: "kill"; readonly target: FaultTarget }
  /** The node is paused with SIGSTOP and resumed with SIGCONT when the fault ends. */
  | { readonly kind: "pause"; readonly target: FaultTarget }
  | { readonly kind: "full-disk"; readonly target: FaultTarget }
  /** The node loses its data directory. The member is then removed and added again. */
  | { readonly kind: "replace"; readonly target: FaultTarget }
  /**
   * The node loses its data directory and restarts under its old id. When the fault ends, the node
   * is replaced with a new member.
   */
  | { readonly kind: "wipe"; readonly target: FaultTarget }
  /**
   * The worst case of a lost data directory. The `lagging` hosts are cut off while a bare majority
   * acknowledges writes. One node of that majority is then wiped and connected only to the lagging
   * hosts. If the wiped node votes, acknowledged writes are lost. The node is replaced when the
   * fault ends.
   */
  | { readonly kind: "wipe-and-cut"; readonly lagging: readonly number[]; readonly target: number };

export type FaultKind = ChaosFault["kind"];

export interface PlannedFault {
  /** Milliseconds since the start of the run. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly fault: ChaosFault;
}

interface Track {
  readonly kinds: readonly FaultKind[];
  /**
   * The range from which the pause before each fault is sampled. A negative sample means no pause,
   * so that one partition can directly follow another.
   */
  readonly gapMs: readonly [number, number];
  readonly durationMs: readonly [number, number];
}

/**
 * The tracks of a fault schedule. Faults on the same track run one after another, and faults on
 * different tracks may overlap.
 */
const TRACKS: readonly Track[] = [
  {
    kinds: ["partition", "one-way", "bridge", "isolate", "wipe-and-cut"],
    gapMs: [-3000, 5000],
    durationMs: [1000, 8000],
  },
  { kinds: ["loss"], gapMs: [4000, 15_000], durationMs: [3000, 10_000] },
  { kinds: ["kill", "pause"], gapMs: [1000, 6000], durationMs: [100, 5000] },
  { kinds: ["full-disk", "replace", "wipe"], gapMs: [3000, 20_000], durationMs: [2000, 6000] },
];

export const FAULT_KINDS: readonly FaultKind[] = TRACKS.flatMap(({ kinds }) => kinds);

/** One fault in `LONG_ONE_IN` lasts `LONG_FACTOR` times as long. */
const LONG_ONE_IN = 8;
const LONG_FACTOR = 5;

export interface PlanOptions {
  readonly seed: number;
  readonly hostCount: number;
  /** The length of the schedule. No fault starts or continues after this time. */
  readonly totalMs: number;
  /** The kinds of faults to use. Defaults to all kinds. */
  readonly kinds?: readonly FaultKind[];
}

/** Returns one list of faults per track, in chronological order. */
export function planFaults({
  seed,
  hostCount,
  totalMs,
  kinds = FAULT_KINDS,
}: PlanOptions): readonly (readonly PlannedFault[])[] {
  return TRACKS.map((track, index) => {
    const possible = track.kinds.filter((kind) => kinds.includes(kind));
    if (possible.length === 0) return [];
    const random = createRandom(seed * TRACKS.length + index);
    const planned: PlannedFault[] = [];
    let deck: FaultKind[] = [];
    let atMs = 0;
    for (;;) {
      const fromMs = atMs + Math.max(0, random.integer(...track.gapMs));
      const factor = random.integer(1, LONG_ONE_IN) === 1 ? LONG_FACTOR : 1;
      atMs = fromMs + random.integer(...track.durationMs) * factor;
      // Use every kind of fault once before repeating any.
      if (deck.length === 0) deck = shuffled(possible, random);
      const fault = randomFault(deck.pop() as FaultKind, hostCount, random);
      if (fromMs >= totalMs) return planned;
      planned.push({ fromMs, untilMs: Math.min(atMs, totalMs), fault });
    }
  });
}

function randomFault(kind: FaultKind, hostCount: number, random: Random): ChaosFault {
  const hosts = Array.from({ length: hostCount }, (_, index) => index + 1);
  const mixed = shuffled(hosts, random);
  // Each side gets at least one host.
  const middle = random.integer(1, hostCount - 1);
  const [left, right] = [mixed.slice(0, middle), mixed.slice(middle)];
  // On average, half of the faults target the leader, where they have the most impact.
  const target = random.integer(0, 1) === 0 ? "leader" : (mixed[0] as number);
  switch (kind) {
    case "partition":
      return { kind, sides: [left, right] };
    case "bridge": {
      const [bridge = 1, ...others] = mixed;
      const half = Math.ceil(others.length / 2);
      return {
        kind,
        sides: [others.slice(0, half), others.slice(half)].map((s) => [bridge, ...s]),
      };
    }
    case "one-way":
      return { kind, sources: left, targets: right };
    case "wipe-and-cut": {
      const [wiped = 1, ...others] = mixed;
      return { kind, target: wiped, lagging: others.slice(0, Math.floor((hostCount - 1) / 2)) };
    }
    case "loss":
      return { kind, percent: random.integer(1, 30) };
    case "isolate":
    case "kill":
    case "pause":
    case "full-disk":
    case "replace":
    case "wipe":
      return { kind, target };
  }
}

function shuffled<Item>(items: readonly Item[], random: Random): Item[] {
  const rest = [...items];
  return items.map(() => rest.splice(random.integer(0, rest.length - 1), 1)[0] as Item);
}

const formatHosts = (hosts: readonly number[]): string => hosts.toSorted((a, b) => a - b).join(" ");

/**
 * Returns a short description of a fault.
 *
 * @param actualHost the host that the fault was applied to, if known
 */
export function describeFault(fault: ChaosFault, actualHost?: number): string {
  const name = (target: FaultTarget): string => {
    const host = actualHost ?? target;
    return host === "leader" ? "the leader" : `host ${host}`;
  };
  switch (fault.kind) {
    case "partition":
      return `cut: ${fault.sides.map(formatHosts).join(" | ")}`;
    case "bridge":
      return `bridge: ${fault.sides.map(formatHosts).join(" | ")}`;
    case "one-way":
      return `one-way cut: ${formatHosts(fault.sources)} cannot reach ${formatHosts(fault.targets)}`;
    case "isolate":
      return `${name(fault.target)} isolated`;
    case "loss":
      return `${fault.percent} % of packets lost`;
    case "kill":
      return `${name(fault.target)} killed`;
    case "pause":
      return `${name(fault.target)} paused`;
    case "full-disk":
      return `disk of ${name(fault.target)} full`;
    case "replace":
      return `${name(fault.target)} wiped and replaced`;
    case "wipe":
      return `${name(fault.target)} wiped and restarted`;
    case "wipe-and-cut":
      return `${name(fault.target)} wiped and connected only to lagging hosts: ${formatHosts(fault.lagging)}`;
  }
}
