/** Operates each control of the stage, once with the pointer and once with the keyboard. */
import type { Locator } from "playwright-core";
import { expect, test } from "vitest";
import { button, nodeButton, page } from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";

const open = useSimulatedPage();

/** The controls that open something, with its role and a part of its text. */
const POPUPS = [
  [/^Node 1, /, "menu", "Isolate"],
  [/^Link between 1 and 2,/, "dialog", "Cut both ways"],
  [/^Site B/, "menu", "Move the leader here"],
  [/^Client: ann/, "menu", "Cut off"],
  ["Symbols", "dialog", "Color shows the term"],
] as const;

/** Clicks the middle of an element. Playwright's own click refuses a line without width or height. */
async function clickAt(control: Locator): Promise<void> {
  const { x, y, width, height } = (await control.boundingBox())!;
  await page.mouse.click(x + width / 2, y + height / 2);
}

test("each control of the stage works with the pointer and with the keyboard", async () => {
  const client = { name: "ann", does: "watch", key: "fruit", nodeId: 1 } as const;
  const sites = { kind: "sites", groups: [[1, 2], [3]], roundTripMs: 30 } as const;
  await open(frozenUrl(3, [{ kind: "client", client }, sites]));
  for (const press of [clickAt, (control: Locator) => control.press("Enter")]) {
    const pressPower = async (name: string): Promise<void> => {
      // The button appears while the pointer or the focus is at its node.
      if (press === clickAt) {
        await nodeButton(2).hover();
        return button(name).click();
      }
      await nodeButton(2).press("Tab");
      await page.keyboard.press("Enter");
    };
    await pressPower("Crash node 2");
    await nodeButton(2, "crashed").waitFor();
    await pressPower("Restart node 2");
    await nodeButton(2, "running").waitFor();
    await page.mouse.move(0, 0);

    for (const [name, role, text] of POPUPS) {
      await press(button(name).first());
      await page.getByRole(role).getByText(text).first().waitFor();
      await page.keyboard.press("Escape");
      await page.getByRole(role).waitFor({ state: "detached" });
    }
  }

  // The second click of a double click must not restart the node.
  await nodeButton(2).hover();
  await button("Crash node 2").dblclick({ delay: 100 });
  // The worker handles actions in order, so it would have restarted node 2 before this crash.
  await nodeButton(3).hover();
  await button("Crash node 3").click();
  await nodeButton(3, "crashed").waitFor();
  expect(await nodeButton(2, "crashed").count()).toBe(1);
});
