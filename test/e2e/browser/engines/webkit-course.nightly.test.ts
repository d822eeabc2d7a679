/** Plays every lesson and every challenge's solution on the static site in WebKit. */
import { afterAll, beforeAll } from "vitest";
import { CHALLENGES } from "../../../../packages/lessons/src/challenges/index.ts";
import { LESSONS } from "../../../../packages/lessons/src/index.ts";
import { testUnless } from "../../../support/requirements.ts";
import { eventually } from "../../processes/spawn.ts";
import { buildSite, type Site } from "../static-site.ts";
import { missingWebKit, openWebKit } from "./drivers.ts";
import { click, showSolution, waitForText } from "./steps.ts";

const test = testUnless(missingWebKit());

let site: Site;
beforeAll(async () => {
  site = await buildSite();
});
afterAll(() => site?.close());

for (const { name, steps, question } of LESSONS) {
  test(`every step of the lesson ${name} completes`, async () => {
    const tab = await openWebKit();
    await tab.goto(`${site.url}?lesson=${name}`);
    for (let step = 1; step <= steps.length; step += 1) {
      if (step > 1) await click(tab, "Next");
      const isShown = `document.querySelector('[aria-label^="Step ${step} of"]') !== null`;
      await eventually(`step ${step}`, () => tab.evaluate(isShown));
      await click(tab, "Do it for me");
      await waitForText(tab, "✓ Done");
    }
    if (name !== LESSONS.at(-1)?.name) return;
    // The course ends after the closing question of its last lesson.
    await click(tab, "Next");
    await waitForText(tab, question.title);
    await click(tab, "Do it for me");
    await waitForText(tab, "Explore on your own");
  });
}

for (const { name } of CHALLENGES) {
  test(`the solution of the challenge ${name} reaches its goal`, async () => {
    await showSolution(await openWebKit(), site.url, name);
  });
}
