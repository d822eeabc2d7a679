/**
 * The entry point of `pnpm explore`, which runs bounded model checking on the core. See
 * `options.ts` for its options.
 */
import { invariantName } from "@raftarium/narration";
import { print, runCommand } from "../../support/command.ts";
import { explore, type ExploreResult } from "./explore.ts";
import { readOptions, USAGE, type Options } from "./options.ts";
import { loadInspectableCore } from "./inspectable-core.ts";
import { describePreset, PRESETS, type Preset } from "./presets.ts";

await runCommand({ usage: USAGE, readOptions, run: main });

async function main(options: Options): Promise<number> {
  if (options.list) {
    for (const preset of PRESETS) {
      const { name, description: about } = preset;
      print(`${name.padEnd(16)}${about}\n${" ".repeat(16)}${describePreset(preset)}`);
    }
    return 0;
  }
  const { mutant } = options;
  if (mutant !== null && !options.json) print(`injected bug: ${mutant.bug}\n`);
  const create = await loadInspectableCore(mutant?.patches ?? []);
  let violations = 0;
  for (const preset of options.presets) {
    const startMs = performance.now();
    const isTerminal = process.stderr.isTTY && !options.json;
    const result = explore(create, preset.bounds, {
      start: preset.start,
      statesMax: options.statesMax,
      preVote: options.preVote,
      outcomesOnly: options.outcomesOnly,
      report: ({ states, depth, waiting }) => {
        if (!isTerminal) return;
        process.stderr.write(
          `\r${grouped(states)} states, depth ${depth}, ${grouped(waiting)} queued  `,
        );
      },
    });
    if (isTerminal) process.stderr.write("\r\u001B[K");
    const seconds = (performance.now() - startMs) / 1000;
    const ambiguity = result.found === null ? result.findAmbiguity() : null;
    if (ambiguity !== null) {
      process.stderr.write(`the search of ${preset.name} is invalid: ${ambiguity}\n`);
      return 1;
    }
    if (options.json) printJson(preset, result, seconds);
    else printResult(preset, result, seconds);
    if (result.found !== null) violations += 1;
  }
  return violations === 0 ? 0 : 1;
}

function printResult(preset: Preset, result: ExploreResult, seconds: number): void {
  const { states, namedStates, depth, steps, waiting, isExhausted, found, trace } = result;
  const rate = Math.round(states / Math.max(seconds, 0.001));
  print(`${preset.name}: ${preset.description}`);
  print(`  ${describePreset(preset)}`);
  print(
    `  ${grouped(states)} states (${grouped(namedStates)} without symmetry reduction), ` +
      `${grouped(steps)} steps, depth ${depth}; ${seconds.toFixed(1)} s, ${grouped(rate)} states/s`,
  );
  if (found !== null) {
    print(
      `  VIOLATION of ${invariantName(found.violation.invariant)}, ${found.path.length} steps from the start`,
    );
    print("");
    for (const line of trace) print(line);
  } else if (isExhausted) {
    print(`  no violation: the search was exhaustive (${describeCollisionRisk(states)})`);
  } else {
    print(`  no violation so far: stopped with ${grouped(waiting)} states still queued`);
  }
  print("");
}

function printJson(preset: Preset, result: ExploreResult, seconds: number): void {
  const { found, trace, ...figures } = result;
  const violation = found?.violation ?? null;
  // Write an unlimited bound as "any", because JSON cannot represent Infinity.
  const bounds = Object.fromEntries(
    Object.entries(preset.bounds).map(([name, bound]) => [
      name,
      bound === Infinity ? "any" : bound,
    ]),
  );
  print(
    JSON.stringify({ world: preset.name, bounds, ...figures, seconds, violation, story: trace }),
  );
}

/**
 * Describes the probability that two states share a 64-bit fingerprint and are mistaken for one.
 */
function describeCollisionRisk(states: number): string {
  const probability = (states * (states - 1)) / 2 / 2 ** 64;
  return `probability of a fingerprint collision: about ${probability.toExponential(0)}`;
}

function grouped(value: number): string {
  return value.toLocaleString("en-US");
}
