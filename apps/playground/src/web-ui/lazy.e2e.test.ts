/** Tests that the web UI is loaded only when it is requested. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { expect, test, vi } from "vitest";
import { lazyWebUi } from "./lazy.ts";

test("the web UI is loaded once, at the first request", async () => {
  const handle = vi.fn<() => void>();
  const load = vi.fn<Parameters<typeof lazyWebUi>[0]>(async () => ({
    handle,
    close: async () => {},
  }));
  const webUi = lazyWebUi(load);
  expect(load).not.toHaveBeenCalled();
  for (const url of ["/", "/a.js"]) webUi.handle({ url } as IncomingMessage, {} as ServerResponse);
  await expect.poll(() => handle.mock.calls.length).toBe(2);
  expect(load).toHaveBeenCalledOnce();
});
