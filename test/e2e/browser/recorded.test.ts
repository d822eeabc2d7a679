/**
 * Tests the web UI's layout, accessibility and interactions at several sizes, using recordings
 * instead of a cluster.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { createFold } from "@raftarium/observer";
import { LIGHT, sceneOf } from "@raftarium/scene";
import { toSvg } from "@raftarium/scene/testing";
import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { boxesOf, findOverlaps, type Box } from "./bounding-boxes.ts";
import {
  crashedAndPaused,
  healthy,
  isolated,
  lostDirectory,
  partition,
  programs,
  slowLink,
  splitVote,
} from "../../support/fixtures/scenarios.ts";
import { waitForAnimations } from "./recorded-page.ts";
import { built, useRecordings, withScenario } from "./shared-recordings.ts";
import { sampleInCi } from "../../support/repetitions.ts";

const SIZES = [
  { width: 1280, height: 720 },
  { width: 1440, height: 900 },
  { width: 1920, height: 1080 },
  { width: 390, height: 844 },
];

useRecordings();

const DESKTOP = { viewport: { width: 1440, height: 900 } };

test("the web UI's initial scripts are a production build and under 250 kB gzipped", () => {
  const page = readFileSync(join(built.directory, "index.html"), "utf8");
  const names = [...page.matchAll(/(?:src|href)="\/([^"]+\.js)"/g)].map(([, name]) => name ?? "");
  const scripts = names.map((name) => readFileSync(join(built.directory, name), "utf8"));
  const bytes = scripts.map((script) => gzipSync(script).length).reduce((a, b) => a + b, 0);
  expect(bytes).toBeGreaterThan(50_000);
  expect(bytes).toBeLessThan(250_000);
  // `jsxDEV` indicates React's development build, which is larger and much slower.
  expect(scripts.filter((script) => script.includes("jsxDEV"))).toEqual([]);
});

describe("accessibility", () => {
  // live.test.ts checks a healthy cluster, and a test below checks a lost data directory.
  const scenarios = { splitVote, crashedAndPaused, slowLink };
  test.each(sampleInCi(Object.entries(scenarios), 3))(
    "axe finds no accessibility violations in either theme in the %s scenario",
    async (_name, scenario) => {
      await withScenario(scenario, DESKTOP, async (page) => {
        expect(await findAxeViolationsInThemes(page)).toEqual([]);
      });
    },
  );

  test("axe finds no accessibility violations with a node menu, a link's settings or the help open", async () => {
    await withScenario(healthy, DESKTOP, async (page) => {
      await page.getByRole("button", { name: /^Node 1,/ }).click();
      expect(await findAxeViolationsInThemes(page)).toEqual([]);
      await page.keyboard.press("Escape");
      await page.getByRole("button", { name: /^Link between 1 and 2/ }).press("Enter");
      await page.getByRole("dialog").waitFor();
      expect(await findAxeViolationsInThemes(page)).toEqual([]);
      await page.keyboard.press("Escape");
      await page.keyboard.press("?");
      await page.getByRole("heading", { name: "Glossary" }).waitFor();
      expect(await findAxeViolationsInThemes(page)).toEqual([]);
    });
  });
});

const CLIENT_SELECTORS =
  ".clients-title, .clients-count, .client-title, .client-name, .client-note, .client-state, .client";

describe("layout", () => {
  for (const viewport of sampleInCi(SIZES, 3)) {
    test(`no elements overlap or overflow at ${viewport.width}x${viewport.height}`, async () => {
      await withScenario(
        () => programs(isolated()),
        { viewport },
        async (page) => {
          // On a phone, the log and timeline panels are overlays, so they may cover other regions.
          const sheets = viewport.width < 500 ? "" : ", .log-area, .tape-area";
          const regions = `.top, .stage-area, .side${sheets}`;
          expect(findOverlaps(await boxesOf(page, regions))).toEqual([]);
          expect(
            findOverlaps(await boxesOf(page, ".top button, .toolbar .button, .wordmark")),
          ).toEqual([]);
          expect(findOverlaps(await boxesOf(page, ".node-button"))).toEqual([]);
          expect(findOverlaps(await boxesOf(page, ".node .word, .stage-corner"))).toEqual([]);
          expect(
            findOverlaps(await boxesOf(page, ".node .value, .node .outcome, .node-button")),
          ).toEqual([]);
          const clients = await boxesOf(
            page,
            `${CLIENT_SELECTORS}, .node .value, .node .outcome, .stage-corner`,
          );
          expect(clients.some(({ name }) => /clients/i.test(name))).toBe(true);
          expect(findOverlaps(clients)).toEqual([]);
          const scrolls = await page.evaluate(
            "document.documentElement.scrollWidth > document.documentElement.clientWidth",
          );
          expect(scrolls).toBe(false);
          for (const box of await boxesOf(page, ".node .value, .node .outcome, .node .word")) {
            expect(box.x, box.name).toBeGreaterThanOrEqual(0);
            expect(box.x + box.width, box.name).toBeLessThanOrEqual(viewport.width);
          }
        },
      );
    });
  }
});

/**
 * Asserts that the nodes and their labels lie inside `frame`, and that labels of the same kind do
 * not overlap.
 */
async function expectClusterFits(page: Pick<Page, "locator">, frame: Box): Promise<void> {
  const nodes = await boxesOf(page, ".node-button, .node .ring");
  expect(nodes.length).toBeGreaterThanOrEqual(5);
  const terms = await boxesOf(page, ".node .value, .node .outcome");
  const statusLabels = await boxesOf(page, ".node .word");
  for (const each of [terms, statusLabels]) expect(findOverlaps(each)).toEqual([]);
  for (const box of [...nodes, ...terms, ...statusLabels]) {
    expect(box.x, box.name).toBeGreaterThanOrEqual(frame.x);
    expect(box.y, box.name).toBeGreaterThanOrEqual(frame.y);
    expect(box.x + box.width, box.name).toBeLessThanOrEqual(frame.x + frame.width);
    expect(box.y + box.height, box.name).toBeLessThanOrEqual(frame.y + frame.height);
  }
}

test("the whole cluster and the timeline fit in a 640x360 iframe", async () => {
  await withScenario(healthy, { viewport: { width: 700, height: 400 } }, async (page) => {
    const address = page.url();
    await page.setContent(
      `<iframe src="${address}" width="640" height="360" style="position: fixed; inset: 0; border: 0"></iframe>`,
    );
    const slide = page.frameLocator("iframe");
    await slide.getByRole("button", { name: /^Node 1,/ }).waitFor();
    const [frame] = await boxesOf(page, "iframe");
    const [timeline] = await boxesOf(slide, ".tape-area");
    if (frame === undefined || timeline === undefined)
      throw new Error("expected an iframe and a timeline");
    expect(timeline.y + timeline.height).toBeLessThanOrEqual(frame.y + frame.height);
    await expectClusterFits(slide, { ...frame, height: timeline.y - frame.y });
    expect(findOverlaps(await boxesOf(slide, ".node-button"))).toEqual([]);
  });
});

test("the cluster and the logs fit on one printed page, in the light theme", async () => {
  await withScenario(partition, { ...DESKTOP, colorScheme: "dark" }, async (page) => {
    // The printable areas of A4 and Letter paper, in pixels.
    for (const [width, height] of [
      [1046, 718],
      [740, 980],
    ] as const) {
      await page.emulateMedia({ media: "print" });
      await page.setViewportSize({ width, height });
      await waitForAnimations(page);
      const sheet = { name: "sheet", x: 0, y: 0, width, height };
      await expectClusterFits(page, sheet);
      const logs = await boxesOf(page, ".log-row");
      expect(logs).toHaveLength(5);
      for (const { name, x, y, ...size } of logs) {
        expect(x + size.width, name).toBeLessThanOrEqual(width);
        expect(y + size.height, name).toBeLessThanOrEqual(height);
      }
      expect(findOverlaps(await boxesOf(page, ".stage, .log-area"))).toEqual([]);
      expect(await page.evaluate("document.documentElement.dataset.theme")).toBe("light");
    }
  });
});

test("log entries, the commit line and the selected tab are visible in forced-colors mode", async () => {
  const forced = { ...DESKTOP, colorScheme: "dark", forcedColors: "active" } as const;
  await withScenario(healthy, forced, async (page) => {
    const color = (selector: string, property: string) =>
      page.evaluate(`getComputedStyle(document.querySelector('${selector}')).${property}`);
    const background = await color("body", "backgroundColor");
    expect(await color(".cell.committed", "backgroundColor")).not.toBe(background);
    expect(await color(".commit-line", "backgroundColor")).not.toBe(background);
    const [chosen, other] = ["[aria-selected=true]", "[aria-selected=false]"];
    expect(await color(`[role=tab]${other}`, "borderBottomColor")).toBe(background);
    expect(await color(`[role=tab]${chosen}`, "borderBottomColor")).not.toBe(background);
  });
});

test("a long status line wraps on a desktop, is truncated elsewhere, expands on focus and never shifts the layout", async () => {
  await withScenario(partition, DESKTOP, async (page) => {
    const line = "document.querySelector('.sentence')";
    await page.evaluate(`${line}.textContent = "Nobody leads, and why. ".repeat(8)`);
    const heights = `[${line}.scrollWidth - ${line}.clientWidth, ${line}.scrollHeight, ${line}.clientHeight]`;
    expect(await page.evaluate(heights)).toEqual([0, 42, 42]);

    const isTruncated = `${line}.scrollWidth > ${line}.clientWidth || ${line}.scrollHeight > 60`;
    const top = async () => (await page.locator(".stage-area").boundingBox())?.y;
    for (const viewport of [
      { width: 1280, height: 720 },
      { width: 390, height: 844 },
    ]) {
      await page.setViewportSize(viewport);
      await waitForAnimations(page);
      await page.evaluate(`${line}.textContent = "Nobody leads."`);
      const before = await top();
      await page.evaluate(`${line}.textContent = "Nobody leads. ".repeat(20)`);
      expect(await top()).toBe(before);
      expect(await page.evaluate(isTruncated)).toBe(true);
      await page.locator(".sentence").focus();
      await page.locator(".sentence[data-whole]").waitFor();
      expect(await page.evaluate(`${line}.scrollHeight > ${line}.clientHeight`)).toBe(false);
      expect(await top()).toBe(before);
      await page.locator(".sentence").blur();
      await page.locator(".sentence[data-whole]").waitFor({ state: "detached" });
    }
  });
});

test("a glossary term shows its definition and source on hover, on focus and on tap", async () => {
  await withScenario(healthy, { ...DESKTOP, hasTouch: true }, async (page) => {
    const term = (name: string) => page.locator("dfn", { hasText: name }).first();
    const tooltip = (text: RegExp) => page.getByRole("tooltip").filter({ hasText: text });
    await page.getByRole("button", { name: "Symbols" }).click();
    await term("InstallSnapshot").hover();
    await tooltip(/discarded.*§7/).hover();
    expect(await findAxeViolationsInThemes(page)).toEqual([]);
    await page.mouse.move(0, 0);
    await tooltip(/discarded/).waitFor({ state: "detached" });
    await term("AppendEntries").focus();
    await page.keyboard.press("Tab");
    await tooltip(/^RequestVote.*§5\.2/).waitFor();
    await page.keyboard.press("Escape");
    await tooltip(/^RequestVote/).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Symbols" }).tap();
    await term("PreVote").tap();
    await tooltip(/^PreVote.*thesis, §9\.6/).waitFor();
    await page.locator(".wordmark").tap();
    await tooltip(/^PreVote/).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Safety checks: passing" }).click();
    await page.getByText("Leader Append-Only", { exact: true }).waitFor();
  });
});

test("the keyboard operates a node's menu, and K toggles the hammer tool outside text fields", async () => {
  await withScenario(crashedAndPaused, DESKTOP, async (page) => {
    await page.keyboard.press("c");
    await page.keyboard.press("Enter");
    const items = page.getByRole("menuitem");
    await items.first().waitFor();
    const focused = () => page.evaluate("document.activeElement.getAttribute('aria-label')");
    expect(await focused()).toBe("Inspect");
    await page.keyboard.press("ArrowDown");
    expect(await focused()).toBe("More actions");
    await page.keyboard.press("ArrowUp");
    await page.keyboard.press("ArrowUp");
    const names = await items.allTextContents();
    expect(await focused()).toBe(names.at(-1));
    await page.keyboard.press("Home");
    expect(await focused()).toBe("Inspect");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.getByRole("menuitem", { name: "Transfer leadership here" }).waitFor();
    expect([...names, ...(await items.allTextContents())]).toEqual(
      expect.arrayContaining(["Crash", "Restart", "Pause", "Resume", "Isolate", "Time out now"]),
    );
    await page.keyboard.press("Escape");
    expect(await items.count()).toBe(0);
    expect(await focused()).toMatch(/^Node 1,/);

    const notice = page.getByText("Click a node to crash it");
    await page.keyboard.press("k");
    await notice.waitFor();
    await page.keyboard.press("k");
    await notice.waitFor({ state: "detached" });
    await page.getByLabel("Key", { exact: true }).press("k");
    expect(await notice.count()).toBe(0);
  });
});

test("a lost data directory is reported in the cluster diagram, in the inspector and in the node's accessible name", async () => {
  await withScenario(lostDirectory, DESKTOP, async (page) => {
    const reason = "is excluded: its data directory was lost";
    await page.getByRole("button", { name: new RegExp(`^Node \\d, ${reason}, term`) }).click();
    await page.getByRole("menuitem", { name: "Inspect" }).click();
    await page.getByText(`It ${reason}.`).waitFor();
    await page.locator(".stage .node.gone", { hasText: "excluded: data lost" }).waitFor();
    await page.getByText(/^Node \d is excluded: its data directory was lost$/).waitFor();
    expect(await findAxeViolationsInThemes(page)).toEqual([]);
  });
});

test("only the nodes' buttons have names that start with Node, and an unavailable control gives its reason", async () => {
  await withScenario(partition, DESKTOP, async (page) => {
    const names = await page
      .getByRole("button", { name: /^Node / })
      .evaluateAll((buttons) => buttons.map((button) => button.getAttribute("aria-label")));
    expect(names).toHaveLength(5);
    for (const name of names) expect(name).toMatch(/^Node \d, [a-z-]+, term \d+, [a-z]+$/);

    await page.getByRole("button", { name: "Freeze" }).click({ force: true });
    await page.getByText("nothing can be asked of it").waitFor();
  });
});

test("a click on a message in flight describes it, and only a drag across a link requests a cut", async () => {
  const fold = createFold();
  for (const observation of healthy().observations) fold.apply(observation);
  const view = fold.snapshot();
  await withScenario(healthy, DESKTOP, async (page) => {
    const stage = await page.locator(".stage").boundingBox();
    if (stage === null) throw new Error("expected a stage");
    const options = { expectedFlightUs: 240_000, marksMax: 240 };
    const { motion } = sceneOf(view, view.timeUs, stage, options);
    const mark = motion.messages.find(({ flight }) => flight.message.reply && flight.end === null);
    if (mark === undefined) throw new Error("expected a reply in flight");
    await page.mouse.click(stage.x + mark.x, stage.y + mark.y);
    const dialog = page.getByRole("dialog", { name: "A message" });
    await dialog.getByText("AppendEntries, reply").waitFor();
    await dialog.getByText(`${mark.flight.source} → ${mark.flight.target}`).waitFor();
    await page.mouse.click(stage.x + 5, stage.y + stage.height - 5);
    await dialog.waitFor({ state: "detached" });

    const line = await page.getByRole("button", { name: /^Link between 3 and 4/ }).boundingBox();
    if (line === null) throw new Error("expected a link");
    const stroke = async (x: number, fromY: number, toY: number) => {
      await page.mouse.move(x, fromY);
      await page.mouse.down();
      await page.mouse.move(x, toY, { steps: 6 });
      await page.mouse.up();
    };
    const rejectionNotice = page.locator(".notice", { hasText: "This is a recording" });
    await stroke(stage.x + 40, stage.y + 150, stage.y + 250);
    expect(await rejectionNotice.count()).toBe(0);
    const [x, y] = [line.x + line.width / 2, line.y + line.height / 2];
    await stroke(x, y - 30, y + 30);
    await rejectionNotice.first().waitFor();
  });
});

/** Returns the style attributes of each SVG element with the class `part`, in document order. */
function styleAttributesOf(svg: string, part: string): Record<string, string>[] {
  return [...svg.matchAll(new RegExp(`<\\w+ class="${part}"[^>]*>`, "g"))].map(([element]) =>
    Object.fromEntries(
      [...element.matchAll(/([\w-]+)="([^"]*)"/g)]
        .filter(([, name = ""]) => /^(?:fill|stroke|opacity|font-weight)/.test(name))
        .map(([, name = "", value = ""]) => [name, value]),
    ),
  );
}

test("the web UI draws nodes and links with the same styles as the exported SVG", async () => {
  for (const scenario of [splitVote, crashedAndPaused]) {
    const fold = createFold();
    for (const observation of scenario().observations) fold.apply(observation);
    const view = fold.snapshot();
    await withScenario(scenario, { ...DESKTOP, colorScheme: "light" }, async (page) => {
      const size = await page.locator(".stage").boundingBox();
      if (size === null) throw new Error("expected a stage");
      const options = { expectedFlightUs: 240_000, marksMax: 240 };
      const picture = toSvg(sceneOf(view, view.timeUs, size, options), LIGHT);
      const shown = await page.locator(".stage > svg").innerHTML();
      for (const part of ["ring", "term", "id", "link-line"]) {
        expect(styleAttributesOf(picture, part).length).toBeGreaterThan(4);
        expect(styleAttributesOf(shown, part)).toEqual(styleAttributesOf(picture, part));
      }
    });
  }
});

test("the selected theme persists across a reload", async () => {
  await withScenario(healthy, { ...DESKTOP, colorScheme: "dark" }, async (page) => {
    const theme = () => page.evaluate("document.documentElement.dataset.theme");
    expect(await theme()).toBe("dark");
    await page.getByRole("button", { name: "More", exact: true }).click();
    await page.getByRole("menuitem", { name: "Use the light theme" }).click();
    expect(await theme()).toBe("light");
    await page.reload();
    await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
    expect(await theme()).toBe("light");
  });
});
