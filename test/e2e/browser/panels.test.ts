/** Tests the web UI's panels: client, inspector, event feed, logs, stores and timeline. */
import type { Locator } from "playwright-core";
import { describe, expect, test } from "vitest";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { busy, evening } from "../../support/fixtures/scenarios.ts";
import { boxesOf } from "./bounding-boxes.ts";
import {
  button,
  clickNodeMenuItem,
  clientForm,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  resultWith,
  showAllEvents,
  story,
} from "./current-page.ts";
import { useRecordings, withScenario } from "./shared-recordings.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

describe("panels on a simulated cluster", () => {
  const open = useSimulatedPage();

  const field = (name: "Key" | "Value") => clientForm().getByRole("textbox", { name });
  const eventFeedText = () => story().textContent();

  async function sendRequest(
    operation: "Put" | "Get" | "Delete",
    key: string,
    value = "",
  ): Promise<void> {
    await field("Key").fill(key);
    await field("Value").fill(value);
    await clientForm().getByRole("button", { name: operation, exact: true }).click();
  }
  const chooseNode = (id: string) =>
    clientForm().getByRole("combobox", { name: "Endpoint" }).selectOption(id);
  const expectResult = (pattern: RegExp) =>
    expect.poll(() => clientResult().textContent()).toMatch(pattern);
  const advanceToResult = (pattern: RegExp) => advanceUntil(resultWith(pattern));

  test("the client form takes a put by keyboard, shows the result of each request, and refuses invalid input", async () => {
    await open(frozenUrl(3));
    const leaderId = await displayedLeaderId();
    const follower = leaderId === "1" ? "2" : "1";
    await chooseNode(follower);
    // Typing replaces a field's text after Tab, and extends it after a click.
    await field("Key").fill("fig");
    await page.keyboard.press("Tab");
    await page.keyboard.type("plum");
    await field("Key").click();
    await page.keyboard.type("s");
    await page.keyboard.press("Enter");
    await advanceToResult(
      new RegExp(
        `^✓ Committed figs = plum Node ${follower} forwarded it to node ${leaderId}.*took`,
      ),
    );
    await showAllEvents(page);
    await expect
      .poll(eventFeedText)
      .toContain(
        `A client asked node ${follower} to put figs = plum; ` +
          `node ${follower} forwarded it to node ${leaderId}`,
      );
    // The link back to the story has taken the focus.
    await page.keyboard.press("Enter");

    await chooseNode("");
    await sendRequest("Put", "fruit", "pear");
    await advanceToResult(
      /^✓ Committed fruit = pear Node \d appended it.*A majority.*Replay took \d/,
    );
    await clientResult().getByTitle("revision 3").waitFor();
    await sendRequest("Get", "fruit");
    await advanceToResult(/^✓ Read fruit = pear A majority confirmed.*Node \d responded.*took/);
    await clientResult().getByTitle("revision 3").waitFor();
    await sendRequest("Delete", "fruit");
    await advanceToResult(/^✓ Committed delete fruit Node.*took/);
    await clientResult().getByTitle("revision 4").waitFor();
    await sendRequest("Get", "fruit");
    await advanceToResult(/^✓ Read fruit: no such key/);
    expect(await story().getByRole("listitem").count(), "five requests and one election").toBe(6);

    await sendRequest("Get", "");
    await expectResult(/^To get, name a key\.$/);
    const focused = await page.evaluate("document.activeElement.getAttribute('name')");
    expect(focused).toBe("key");
    await field("Key").fill("big");
    // Set the value directly, because typing two million characters is slow.
    await page.evaluate("document.querySelector('[name=value]').value = 'v'.repeat(2 * 1024 ** 2)");
    await clientForm().getByRole("button", { name: "Put", exact: true }).click();
    await expectResult(/1\.5 MiB together\. Shorten them by 524,297 bytes/);
  });

  test("long keys, documents and HTML are stored, shown as text, found and copied in full", async () => {
    await open(frozenUrl(3), { permissions: ["clipboard-read", "clipboard-write"] });
    const keyOf = (name: string) => `${"/segment".repeat(8)}/${name}${"/segment".repeat(4)}`;
    const yaml = `items:\n${"  - path: C:\\new 🍐\n".repeat(8)}`;
    const dialog = page.getByRole("dialog");
    const copyFrom = async (parent: Locator): Promise<unknown> => {
      await parent.getByRole("button", { name: "…#" }).click();
      await dialog.getByRole("button", { name: "Copy" }).click();
      await dialog.getByText("Copied.").waitFor();
      await page.keyboard.press("Escape");
      return page.evaluate("navigator.clipboard.readText()");
    };
    await page.getByRole("tab", { name: "Store" }).click();
    const html = "<img src=x onerror=document.title='broken'>";
    await sendRequest("Put", "<b id=evil>", html);
    await advanceToResult(/^✓ Committed <b id=evil> = <img.*took/);
    await page.getByRole("rowheader", { name: "<b id=evil>" }).waitFor();
    await expect.poll(eventFeedText).toContain(html);
    expect(await page.locator("#evil").count()).toBe(0);
    expect(await page.title()).toBe("Raftarium");

    const rows = page.getByRole("row", { name: /^\/segment/ });
    for (const name of ["a", "b"]) {
      await sendRequest("Put", keyOf(name), yaml + name);
      await advanceToResult(new RegExp(`n${name} Node.*took`));
    }
    await expect.poll(() => rows.count()).toBe(2);
    expect(await copyFrom(rows.locator(".value > span", { hasText: /na$/ }))).toBe(`${yaml}a`);
    await page.getByRole("searchbox", { name: "Find keys" }).fill(keyOf("b"));
    await expect.poll(() => rows.count()).toBe(1);
    expect(await copyFrom(rows.getByRole("rowheader"))).toBe(keyOf("b"));
    await sendRequest("Get", keyOf("b"));
    await advanceToResult(/^✓ Read/);
    expect(await copyFrom(clientResult())).toBe(`${yaml}b`);
  });

  test("the inspector and the hammer tool restart a crashed node, and the timeline seeks into the past before the crash", async () => {
    await open(frozenUrl(3));
    const leaderId = await displayedLeaderId();
    const victim = leaderId === "1" ? "2" : "1";
    await clickNodeMenuItem(victim, "Crash");
    const inspector = page.getByRole("region", { name: new RegExp(`^Node ${victim}\\b.*crashed`) });
    await nodeButton(victim, "crashed").waitFor();
    expect(await page.locator(".inspector-dock").count(), "open before Inspect").toBe(0);
    await clickNodeMenuItem(victim, "Inspect");
    await inspector.getByText(/killed \d+ s ago, signal 9/).waitFor();
    await expect.poll(eventFeedText).toContain(`Node ${victim} crashed`);
    await chooseNode(victim);
    await sendRequest("Put", "a", "1");
    await advanceToResult(/^✗ Failed a = 1 .*Nothing was changed/);
    await inspector.getByRole("button", { name: "Restart" }).click();
    await advanceUntil(
      page.getByRole("region", { name: new RegExp(`^Node ${victim}\\b.*follower`) }),
    );
    await expect.poll(eventFeedText).toContain(`Node ${victim} restarted`);

    await button("More").click();
    await page.getByRole("menuitem", { name: "Click to crash" }).click();
    await nodeButton(victim).click();
    await nodeButton(victim, "crashed").waitFor();
    await nodeButton(victim).click();
    await advanceUntil(nodeButton(victim, "running"));
    // Escape puts the hammer away, so a click opens the menu again.
    await page.keyboard.press("Escape");
    await clickNodeMenuItem(leaderId, "More actions");
    const item = page.getByRole("menuitem", { name: "Transfer leadership here" });
    expect(await item.getAttribute("aria-disabled")).toBe("true");
    expect(await item.getAttribute("aria-description")).toBe("it leads");
    await page.keyboard.press("Escape");

    const slider = page.getByRole("slider", { name: "Moment shown" });
    const backToLive = page.getByRole("button", { name: "Back to live" });
    const shown = () => slider.getAttribute("aria-valuetext");
    await slider.press("Home");
    await expect.poll(shown).toMatch(/^00:\d\d\.\d{3}, in the/);
    await backToLive.waitFor();
    await expect.poll(eventFeedText).not.toContain("crashed");
    await slider.press("End");
    await backToLive.waitFor({ state: "detached" });
    await expect.poll(eventFeedText).toContain("crashed");
    await button("More").click();
    await page.getByRole("menuitem", { name: "Pause playback" }).click();
    await backToLive.click();
    await expect.poll(shown).toBe("now, live");
  });

  test("a get is marked on the stage while it waits, and afterward with its value", async () => {
    const mark = (hasText: RegExp) => page.locator("text.outcome").filter({ hasText });
    await open(frozenUrl(5));
    await sendRequest("Put", "fruit", "pear");
    await advanceToResult(/^✓ Committed/);
    await chooseNode(await displayedLeaderId());
    await sendRequest("Get", "fruit");
    await mark(/^read.* 1 .*needs 3$/).waitFor();
    await advanceUntil(mark(/^✓ read pear$/));
  });

  test("the client panel reports an overwritten write, and axe finds no violations with the store and the inspector open", async () => {
    await open(frozenUrl(3));
    const leaderId = await displayedLeaderId();
    await clickNodeMenuItem(leaderId, "Isolate");
    await page.locator(".wall-label").waitFor();
    await page.getByRole("button", { name: "Hide the guide" }).click();
    await chooseNode(leaderId);
    await sendRequest("Put", "lost", "write");
    await expectResult(/^○ Waiting lost = write .*reaches 1 of 3.*Heal the partition/);
    await page.getByRole("button", { name: "Stop waiting" }).click();
    await expectResult(/^\? Unknown .*unknown to the client: you stopped waiting/);
    await sendRequest("Put", "lost", "again");
    await expectResult(/^○ Waiting lost = again Node \d appended/);
    await page.getByRole("gridcell", { name: "lost" }).first().waitFor();
    await advanceUntil(resultWith(/^\? Unknown .*it gave up instead of sending the write again/), {
      stepMs: 1000,
    });
    await nodeButton(`[^${leaderId}]`, "leader, .*running").waitFor();
    await chooseNode("");
    // The long value adds the button that shows it in full.
    await sendRequest("Put", "lost", "no more ".repeat(20));
    await advanceToResult(/^✓ Committed/);
    await button("Heal all").click();
    const catchUp = story()
      .getByRole("listitem")
      .filter({ hasText: `Node ${leaderId} caught up` });
    await advanceUntil(catchUp);
    await story().getByText("Overwritten lost = write").waitFor();
    await story().getByText("Overwritten lost = again").waitFor();
    await catchUp.getByRole("button", { name: "Details" }).click();
    await catchUp.getByText("It discarded its own entries").waitFor();

    await page.getByRole("tab", { name: "Store" }).click();
    await clickNodeMenuItem(await displayedLeaderId(), "Inspect");
    await page.getByText("Details", { exact: true }).click();
    expect(await findAxeViolationsInThemes(page)).toEqual([]);
  });
});

describe("panels on recordings", () => {
  useRecordings();
  const DESKTOP = { viewport: { width: 1440, height: 900 } };

  test("the log panel renders only the visible columns of a long log and can jump back to the newest entries", async () => {
    await withScenario(
      () => busy(1, 1000),
      DESKTOP,
      async (page) => {
        const grid = page.getByRole("grid", { name: "Logs of all nodes" });
        const cells = grid.getByRole("gridcell");
        await cells.first().waitFor();
        expect(await cells.count()).toBeLessThan(5 * 45);
        const newest = page.getByRole("button", { name: "Newest" });
        expect(await newest.count()).toBe(0);
        const last = () => grid.getByRole("columnheader").last().textContent().then(Number);
        const before = await last();
        // The first column of the log grid must not be clipped. Empty columns on the right provide
        // the space needed to show it in full.
        const name = await grid.getByRole("rowheader").first().boundingBox();
        const cellBoxes = await boxesOf(grid, "[role=gridcell]");
        const first = Math.min(...cellBoxes.map(({ x }) => x));
        expect(first).toBeCloseTo((name?.x ?? 0) + (name?.width ?? 0));
        await grid.hover();
        await page.mouse.wheel(-50_000, 0);
        await expect.poll(last).toBeLessThan(before);
        await newest.click();
        await expect.poll(last).toBe(before);
        await expect.poll(() => newest.count()).toBe(0);
      },
    );
  });

  test("the log panel can be navigated entry by entry with the keyboard", async () => {
    await withScenario(evening, DESKTOP, async (page) => {
      await page.getByRole("grid", { name: "Logs of all nodes" }).focus();
      const tip = page.getByRole("tooltip");
      await expect.poll(() => tip.textContent()).toMatch(/^Index \d+, term \d/);
      const indexOf = async () => Number(/Index (\d+)/.exec((await tip.textContent()) ?? "")?.[1]);
      const from = await indexOf();
      await page.keyboard.press("ArrowLeft");
      await expect.poll(indexOf).toBe(from - 1);
      await page.keyboard.press("Home");
      await expect.poll(indexOf).toBe(1);
      const active = page.locator(".cell.active");
      expect(await active.getAttribute("id")).toBe("log-active");
      await page.keyboard.press("End");
      await expect.poll(indexOf).toBe(from);
      await page.keyboard.press("Escape");
      await expect.poll(() => tip.count()).toBe(0);
    });
  });

  test("on a phone, the log, store and timeline panels are sheets that open on demand", async () => {
    await withScenario(evening, { viewport: { width: 390, height: 844 } }, async (page) => {
      const grid = page.getByRole("grid", { name: "Logs of all nodes" });
      const store = page.getByRole("region", { name: "Stores of all nodes" });
      const tape = page.getByRole("slider", { name: "Moment shown" });
      expect(await grid.isVisible()).toBe(false);
      expect(await tape.isVisible()).toBe(false);
      await page.getByRole("button", { name: "Log", exact: true }).click();
      await grid.waitFor();
      await page.getByRole("button", { name: "Store", exact: true }).click();
      await store.waitFor();
      await page.getByRole("button", { name: "Store", exact: true }).click();
      await store.waitFor({ state: "hidden" });
      await page.getByRole("button", { name: "History", exact: true }).click();
      await tape.waitFor();
    });
  });

  test("a recording shows its terms and its crash on the timeline, and cannot serve requests", async () => {
    await withScenario(evening, DESKTOP, async (page) => {
      const countMarks = (selector: string) => page.locator(`.tape-paint ${selector}`).count();
      await expect.poll(() => countMarks(".band")).toBeGreaterThanOrEqual(3);
      expect(await countMarks(".kill")).toBe(1);
      await page.getByRole("button", { name: "Put", exact: true }).click({ force: true });
      const result = page.getByRole("region", { name: "Result" });
      await expect.poll(() => result.textContent()).toContain("nothing can be asked of it");
    });
  });
});
