/**
 * The `pnpm lesson` command: runs lessons in the simulator, prints their text and checks that every
 * step completes.
 */
import { parseArgs } from "node:util";
import { LESSONS, type Lesson } from "../src/index.ts";
import { playLesson } from "../src/testing/index.ts";

const USAGE = `usage: pnpm lesson [NAME] [--seed S] [--seeds N]

Runs a lesson in the simulator with 'Do it for me' and prints its text. Runs all lessons if NAME is omitted.

  --seed S    the first seed (default: the lesson's seed)
  --seeds N   the number of seeds to run; only the first run is printed (default 1)

Exits with 0 if every step completed, 1 if a step did not, and 64 if the options are invalid.
`;

function play(lesson: Lesson, firstSeed: number, seedCount: number): void {
  const texts = playLesson(lesson, firstSeed);
  const steps = texts.map(({ title, text, prediction, result }) =>
    [`## ${title}`, text, ...prediction, `> ${result}`].join("\n"),
  );
  process.stdout.write(`# ${lesson.title}\n\n${steps.join("\n\n")}\n\n`);
  for (let seed = firstSeed + 1; seed < firstSeed + seedCount; seed += 1) playLesson(lesson, seed);
  if (seedCount > 1) process.stdout.write(`All steps completed with ${seedCount} seeds.\n\n`);
}

function main(): number {
  const { values, positionals } = parseArgs({
    options: { seed: { type: "string" }, seeds: { type: "string" }, help: { type: "boolean" } },
    allowPositionals: true,
  });
  const lessons = LESSONS.filter(({ name }) => positionals.length === 0 || positionals[0] === name);
  const seeds = Number(values.seeds ?? 1);
  const seed = values.seed === undefined ? null : Number(values.seed);
  const isValid = Number.isSafeInteger(seeds) && Number.isSafeInteger(seed ?? 0);
  if (values.help === true || !isValid || lessons.length === 0 || positionals.length > 1) {
    const names = LESSONS.map(({ name }) => name).join(", ");
    process.stdout.write(`${USAGE}\nLessons: ${names}\n`);
    return values.help === true ? 0 : 64;
  }
  for (const lesson of lessons) play(lesson, seed ?? lesson.seed, seeds);
  return 0;
}

try {
  process.exitCode = main();
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
