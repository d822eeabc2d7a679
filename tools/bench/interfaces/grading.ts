/** Measures how long the built page takes to grade the hand-in links of a large class. */
import { CHALLENGES, type RunWithEndTime } from "../../../packages/lessons/src/challenges/index.ts";
import { createReferee } from "../../../packages/lessons/src/challenges/referee.ts";
import { findBrowser } from "../../../test/e2e/browser/find-browser.ts";
import { launchBrowser } from "../../../test/e2e/browser/recorded-page.ts";
import { buildSite } from "../../../test/e2e/browser/static-site.ts";
import { WORKING_TREE } from "../../release/checkout.ts";
import { loadLinkCodec, loadSetCodec, openPage } from "../../release/links.ts";
import { MissingProgramError } from "./row.ts";

const STUDENTS = 300;
const EXERCISES = [
  "double-voter",
  "blind-voter",
  "impatient-leader",
  "confident-reader",
  "trusting-follower",
];
/** A student's run continues for this long after the end of the published solution. */
const OVERRUN_US = 200_000;
const TIMEOUT_MS = 300_000;

/** Delays a solution's actions, so that no two students hand in the same run. */
function delaySolution(start: RunWithEndTime, end: RunWithEndTime, us: number): RunWithEndTime {
  const actions = end.run.actions.map((timed, at) =>
    at < start.run.actions.length ? timed : { ...timed, atUs: timed.atUs + us },
  );
  return { run: { ...end.run, actions }, atUs: end.atUs + us + OVERRUN_US };
}

async function createHandInLinks(siteUrl: string): Promise<string[]> {
  const [codec, sets] = [await loadLinkCodec(WORKING_TREE), await loadSetCodec(WORKING_TREE)];
  const referee = createReferee();
  openPage(siteUrl);
  const exercises = await Promise.all(
    EXERCISES.map(async (name) => {
      const { title, goal } = CHALLENGES.find((challenge) => challenge.name === name)!;
      const start = referee.start(name);
      const link = await codec.encodeExercise({ title, text: "", goal, hints: [] }, start);
      return { start, end: referee.solution(name), query: new URL(link).search.slice(1) };
    }),
  );
  openPage(
    await sets.encodeSet({ title: "Homework", queries: exercises.map(({ query }) => query) }),
  );
  const links: string[] = [];
  for (let student = 1; student <= STUDENTS; student += 1) {
    const answers = exercises.map(async ({ start, end }) => {
      const link = await codec.encodeSolution(start, delaySolution(start, end, student * 1000));
      return [new URL(link).searchParams.get("solution")!];
    });
    const name = `Student ${student}`;
    links.push(await sets.encodeSubmission({ name, answers: await Promise.all(answers) }));
  }
  Reflect.deleteProperty(globalThis, "location");
  return links;
}

export async function measureGrading(): Promise<string> {
  if (findBrowser() === null) throw new MissingProgramError("Chromium is not installed");
  const site = await buildSite();
  try {
    const links = await createHandInLinks(site.url);
    await using browser = await launchBrowser();
    const page = await browser.newPage({ serviceWorkers: "block" });
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.goto(`${site.url}?grade`);
    const field = page.getByLabel("Hand-in links");
    await field.waitFor();
    const startMs = performance.now();
    await field.fill(links.join("\n"));
    await page.locator(".grades").waitFor();
    const seconds = (performance.now() - startMs) / 1000;
    // A row has a link to its answers only if it could be graded.
    const graded = await page.locator(".grades tbody a").count();
    if (graded !== STUDENTS) throw new Error(`expected ${STUDENTS} graded links, got ${graded}`);
    return `${seconds.toFixed(1)} s`;
  } finally {
    site.close();
  }
}
