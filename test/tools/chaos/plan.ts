/** Which faults come when: a seed gives the same plan every time. */
import { createRandom } from "@raftarium/node";
import type { Random } from "@raftarium/raft";

/** A host, from 1 up, or whoever leads when it comes to it. */
export type Target = number | "leader";

export type ChaosFault =
  /** Hosts on different sides don't reach each other. */
  | { readonly kind: "partition"; readonly sides: readonly (readonly number[])[] }
  /** The same, but one host stands on both sides. */
  | { readonly kind: "bridge"; readonly sides: readonly (readonly number[])[] }
  /** What these send does not arrive at those; the other way it does. */
  | {
      readonly kind: "one-way";
      readonly sources: readonly number[];
      readonly targets: readonly number[];
    }
  | { readonly kind: "isolate"; readonly target: Target }
  | { readonly kind: "loss"; readonly percent: number }
  /** SIGKILL, and a new start at the end. */
  | { readonly kind: "kill"; readonly target: Target }
  /** SIGSTOP, and SIGCONT at the end. */
  | { readonly kind: "pause"; readonly target: Target }
  | { readonly kind: "full-disk"; readonly target: Target }
  /** Its directory is lost; an operator removes the member and adds it anew. */
  | { readonly kind: "replace"; readonly target: Target }
  /** Its directory is lost, and it is started as if nothing had been; replaced at the end. */
  | { readonly kind: "wipe"; readonly target: Target }
  /**
   * The worst that a lost directory can do: some are cut off while the others, just enough of them,
   * acknowledge writes; then one of these is wiped, and finds itself with those that lag behind. If
   * it votes, they forget the writes. Replaced at the end.
   */
  | { readonly kind: "wipe-and-cut"; readonly lagging: readonly number[]; readonly target: number };

export type FaultKind = ChaosFault["kind"];

export interface PlannedFault {
  /** Milliseconds since the beginning. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly fault: ChaosFault;
}

interface Track {
  readonly kinds: readonly FaultKind[];
  /** Before each fault. Below zero is none at all: one kind of cut may turn into another. */
  readonly restMs: readonly [number, number];
  readonly lastingMs: readonly [number, number];
}

/** Faults of one track follow each other; those of different tracks come together as they may. */
const TRACKS: readonly Track[] = [
  {
    kinds: ["partition", "one-way", "bridge", "isolate", "wipe-and-cut"],
    restMs: [-3000, 5000],
    lastingMs: [1000, 8000],
  },
  { kinds: ["loss"], restMs: [4000, 15_000], lastingMs: [3000, 10_000] },
  { kinds: ["kill", "pause"], restMs: [1000, 6000], lastingMs: [100, 5000] },
  { kinds: ["full-disk", "replace", "wipe"], restMs: [3000, 20_000], lastingMs: [2000, 6000] },
];

export const FAULT_KINDS: readonly FaultKind[] = TRACKS.flatMap(({ kinds }) => kinds);

/** One in so many lasts so much longer. */
const LONG_ONE_IN = 8;
const LONG_FACTOR = 5;

export interface PlanOptions {
  readonly seed: number;
  readonly hostCount: number;
  /** No fault begins or goes on after that. */
  readonly totalMs: number;
  /** All that may come. */
  readonly kinds?: readonly FaultKind[];
}

/** One list for each track, by time. */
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
      const fromMs = atMs + Math.max(0, random.integer(...track.restMs));
      const factor = random.integer(1, LONG_ONE_IN) === 1 ? LONG_FACTOR : 1;
      atMs = fromMs + random.integer(...track.lastingMs) * factor;
      // Each kind once before one comes again.
      if (deck.length === 0) deck = shuffled(possible, random);
      const fault = faultOf(deck.pop() as FaultKind, hostCount, random);
      if (fromMs >= totalMs) return planned;
      planned.push({ fromMs, untilMs: Math.min(atMs, totalMs), fault });
    }
  });
}

function faultOf(kind: FaultKind, hostCount: number, random: Random): ChaosFault {
  const hosts = Array.from({ length: hostCount }, (_, index) => index + 1);
  const mixed = shuffled(hosts, random);
  // Somebody is on each side.
  const middle = random.integer(1, hostCount - 1);
  const [left, right] = [mixed.slice(0, middle), mixed.slice(middle)];
  // Every other fault hits the leader, where it hurts.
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

const all = (hosts: readonly number[]): string => hosts.toSorted((a, b) => a - b).join(" ");

/**
 * In words.
 *
 * @param hit the host that was hit in the end, if it is known
 */
export function describeFault(fault: ChaosFault, hit?: number): string {
  const name = (target: Target): string => {
    const host = hit ?? target;
    return host === "leader" ? "the leader" : `host ${host}`;
  };
  switch (fault.kind) {
    case "partition":
      return `cut: ${fault.sides.map(all).join(" | ")}`;
    case "bridge":
      return `bridge: ${fault.sides.map(all).join(" | ")}`;
    case "one-way":
      return `one-way cut: ${all(fault.sources)} not heard by ${all(fault.targets)}`;
    case "isolate":
      return `${name(fault.target)} cut off`;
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
      return `${name(fault.target)} wiped and left with who lags behind: ${all(fault.lagging)}`;
  }
}
