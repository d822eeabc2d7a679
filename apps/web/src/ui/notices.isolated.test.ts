/** Tests how long the result of a command stays on the page. */
import { expect, onTestFinished, test, vi } from "vitest";
import { COMMAND_SUCCEEDED } from "../commands/types.ts";

// The UI's state reads the page's window when it loads.
vi.mock("../state/hooks.ts", () => ({}));
vi.mock("../state/framed.ts", () => ({}));
vi.stubGlobal("matchMedia", () => new EventTarget());
vi.stubGlobal("location", new URL("http://localhost/"));
vi.stubGlobal("document", { documentElement: { dataset: {} } });
const { uiStore } = await import("../state/ui.ts");
const { reportResult } = await import("./notices.tsx");

test("a failure stays until a command succeeds, whose own notice then expires", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const listAfter = async (ms: number): Promise<string[]> => {
    await vi.advanceTimersByTimeAsync(ms);
    return uiStore.get().notices.map(({ text }) => text);
  };
  reportResult(Promise.resolve({ ok: false, message: "Syntax error" }));
  expect(await listAfter(60_000)).toEqual(["Syntax error"]);
  reportResult(Promise.resolve(COMMAND_SUCCEEDED), "Restarted");
  expect(await listAfter(0)).toEqual(["Restarted"]);
  expect(await listAfter(60_000)).toEqual([]);
});
