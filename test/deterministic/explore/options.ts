/** The command-line options of `pnpm explore`. */
import { parseArgs } from "node:util";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import type { Mutant } from "../../../tools/mutants/mutant.ts";
import { COUNTER_MAX, COUNTED_EVENTS, ELECTIONS_ONLY } from "./bounds.ts";
import type { SearchBounds, CountedEvent } from "./bounds.ts";
import { THREE_NEW_NODES } from "./initial-states.ts";
import { PRESETS, type Preset } from "./presets.ts";
import { parseIntegerOption } from "../../support/command.ts";

export const USAGE = `usage: pnpm explore [options]

Runs bounded model checking on the real Raft core. It visits every state that a few nodes can reach
within the bounds, under every order of message deliveries, drops, duplicates, writes and crashes.
It prints the number of states, the search depth and the result, and for an invariant violation the
shortest trace that leads to it.

  --world NAME    check only this preset (default: all presets)
  --list          list the presets and their bounds
  --states N      stop each preset after N states (default: 50,000,000)
  --mutant TEXT   first inject the core bug whose description contains TEXT
  --outcomes      ignore the internal invariants, to see the harm that a bug does
  --json          print one JSON object per preset instead of text
  --help          print this help

Custom bounds apply to three new nodes, where counts default to 0. With --world, they override the
bounds of that preset. Where shown, "any" removes the bound.

  --terms N           highest election term (default: 1)
  --timeouts N|any    election timeouts (default: any)
  --requests N        client commands
  --reads N           linearizable reads
  --crashes N         crashes, each followed by a restart
  --drops N|any       dropped messages
  --overflows N|any   steps that drop the messages that exceed --in-flight, counted in --drops
  --duplicates N|any  duplicated messages
  --heartbeats N|any  heartbeat rounds
  --changes N         membership changes (for example with --world members)
  --transfers N       leadership transfers
  --snapshots N       snapshots that nodes take
  --ticks N           clock ticks, one node after the other (with a --world that has ticks)
  --in-flight N       messages in flight at once (default: 4)
  --slow-disks        complete writes in separate steps, so that a crash can lose them
  --pre-vote          enable PreVote in every preset

Exit code: 0 if no invariant is violated, 1 on a violation, 64 for invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly list: boolean;
  readonly json: boolean;
  readonly presets: readonly Preset[];
  readonly statesMax: number;
  readonly mutant: Mutant | null;
  readonly preVote: boolean;
  readonly outcomesOnly: boolean;
}

/**
 * Parses the command line.
 *
 * @throws Error with a message for the user if an option is invalid.
 */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      world: { type: "string" },
      list: { type: "boolean", default: false },
      states: { type: "string", default: "50000000" },
      mutant: { type: "string" },
      outcomes: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
      terms: { type: "string" },
      timeouts: { type: "string" },
      requests: { type: "string" },
      reads: { type: "string" },
      crashes: { type: "string" },
      drops: { type: "string" },
      overflows: { type: "string" },
      duplicates: { type: "string" },
      heartbeats: { type: "string" },
      changes: { type: "string" },
      transfers: { type: "string" },
      snapshots: { type: "string" },
      ticks: { type: "string" },
      "in-flight": { type: "string" },
      "slow-disks": { type: "boolean" },
      "pre-vote": { type: "boolean", default: false },
    },
  });
  const { help, list, json } = values;
  return {
    help,
    list,
    json,
    presets: presetsOf(values),
    statesMax: parseIntegerOption("--states", values.states, 1, 1_000_000_000),
    mutant: values.mutant === undefined ? null : mutantOf(values.mutant),
    outcomesOnly: values.outcomes,
    preVote: values["pre-vote"],
  };
}

function presetsNamed(name: string | undefined): readonly Preset[] {
  if (name === undefined) return PRESETS;
  const found = PRESETS.filter((preset) => preset.name === name);
  if (found.length > 0) return found;
  const names = PRESETS.map((preset) => preset.name).join(", ");
  throw new Error(`unknown preset "${name}" for --world: expected one of ${names}`);
}

function mutantOf(text: string): Mutant {
  const found = MUTANTS.filter(({ bug }) => bug.includes(text));
  const mutant = found.find(({ packageName }) => packageName === "raft");
  if (mutant !== undefined) return mutant;
  throw new Error(
    `cannot find the mutant: expected part of the description of a core bug in ` +
      `the output of pnpm mutants --list, got "${text}"`,
  );
}

type Values = Readonly<Record<string, string | boolean | undefined>>;

function presetsOf(values: Values): readonly Preset[] {
  const names = [...COUNTED_EVENTS, "terms", "in-flight", "slow-disks"];
  const preset = values["world"] as string | undefined;
  if (names.every((name) => values[name] === undefined)) return presetsNamed(preset);
  if (preset !== undefined) {
    return presetsNamed(preset).map((named) => {
      return { ...named, bounds: customBounds(values, named.bounds) };
    });
  }
  const bounds = customBounds(values, ELECTIONS_ONLY);
  if (bounds.changes > 0)
    throw new Error(`--changes needs a preset with membership changes: add --world members`);
  if (bounds.ticks > 0)
    throw new Error(
      `--ticks needs a preset with clocks: add --world check-quorum or --world leases`,
    );
  return [{ name: "own", description: "custom bounds", bounds, start: THREE_NEW_NODES }];
}

const UNBOUNDABLE: readonly CountedEvent[] = [
  "timeouts",
  "drops",
  "overflows",
  "duplicates",
  "heartbeats",
];

/** Returns a copy of the bounds in `rest`, overridden by any bounds given on the command line. */
function customBounds(values: Values, rest: SearchBounds): SearchBounds {
  const number = (name: string, otherwise: number, min: number, max: number): number => {
    const text = values[name] as string | undefined;
    return text === undefined ? otherwise : parseIntegerOption(`--${name}`, text, min, max);
  };
  const counts = COUNTED_EVENTS.map((name) => {
    const isAny = UNBOUNDABLE.includes(name) && values[name] === "any";
    return [name, isAny ? Infinity : number(name, rest[name], 0, COUNTER_MAX)] as const;
  });
  return {
    ...rest,
    ...Object.fromEntries(counts),
    terms: number("terms", rest.terms, 1, 20),
    inFlight: number("in-flight", rest.inFlight, 1, 20),
    slowDisks: values["slow-disks"] === true || rest.slowDisks,
  };
}
