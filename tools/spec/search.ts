/**
 * Random runs of the specification's cluster. They can find a counterexample, but cannot prove that
 * there is none.
 */
import { createRng } from "@raftarium/simulator";
import { brokenRule, type Message, type Specification } from "./specification.ts";
import { formatValue, type Variant } from "./values.ts";

const TRIES_PER_RUN = 1_000;
/**
 * The weights that a seed can choose from for each kind of event that a run needs to make progress.
 */
const WEIGHTS: Readonly<Record<string, readonly number[]>> = {
  call: [6, 12, 24],
  sync: [3, 10, 20],
  timeout: [1, 2, 4],
};
const OPTIONAL_WEIGHTS = [0, 0, 1, 3, 6];

type Packet = Readonly<{ message: Message }>;
type Transmission = Readonly<{ packet: Packet; receiver: string }>;
type Step = readonly [address: string, event: Variant];

export interface Counterexample {
  readonly seed: number;
  readonly invariant: string;
  readonly preVote: boolean;
  /** True if the founders' directories were registered before the first step. */
  readonly isRegistered: boolean;
  readonly steps: readonly Step[];
}

/**
 * Runs random events of cluster.qnt, as its action `step` does. Each seed also has partitions and
 * its own weights for the kinds of events, because most bugs need many events of a few kinds.
 */
export function findCounterexample(spec: Specification, seed: number): Counterexample | null {
  const rng = createRng(seed);
  const pick = <Item>(items: readonly Item[]): Item | undefined =>
    items[rng.integer(0, Math.max(0, items.length - 1))];
  const kinds = [...new Set(spec.KINDS)].flatMap((kind) =>
    Array<string>(pick(WEIGHTS[kind] ?? OPTIONAL_WEIGHTS)!).fill(kind),
  );
  const preVote = rng.happens(0.3);
  const partitionRate = pick([0, 0.01, 0.03])!;
  const steps: Step[] = [];
  const isRegistered = seed % 2 === 0;
  let world = spec.newWorld(preVote, isRegistered);
  let partition: readonly string[] = [];
  for (let tries = 0; tries < TRIES_PER_RUN; tries += 1) {
    const addresses = [...world.processes.keys()];
    if (rng.happens(partitionRate)) partition = addresses.filter(() => rng.happens(0.35));
    const address = pick(addresses)!;
    const isConnected = ({ tag, value }: Variant): boolean =>
      (tag !== "Call" && tag !== "Transmit") ||
      partition.includes(address) === partition.includes((value as Transmission).receiver);
    const event = pick(spec.eventsOf(world, address, pick(kinds)!).items.filter(isConnected));
    if (event === undefined) continue;
    steps.push([address, event]);
    world = spec.after(world, address, event);
    const invariant = brokenRule(spec.invariants(world));
    if (invariant !== null) return { seed, invariant, preVote, isRegistered, steps };
  }
  return null;
}

export function describeCounterexample({
  seed,
  invariant,
  preVote,
  steps,
}: Counterexample): string {
  const heading = `Run ${seed}, ${preVote ? "with" : "without"} PreVote, violates ${invariant}:`;
  const lines = steps.map(([address, event], at) => `  ${at + 1}. ${address}: ${describe(event)}`);
  return [heading, ...lines].join("\n");
}

function describe({ tag, value }: Variant): string {
  switch (tag) {
    case "Act":
      return formatValue(value);
    case "Call":
    case "Transmit": {
      const { packet, receiver } = value as Transmission;
      return `${tag} to ${receiver}, ${describePacket(packet)}`;
    }
    case "Delay":
    case "Arrive":
      return `${tag} ${describePacket(value as Packet)}`;
    default:
      return tag;
  }
}

function describePacket({ message }: Packet): string {
  return `${formatValue(message.body)} of term ${message.term}`;
}
