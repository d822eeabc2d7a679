/** Tests what the page sends after Start over has failed. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { DEFAULT_TIMING } from "@raftarium/faults";
import { EMPTY_VIEW } from "@raftarium/observer";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { expect, test, vi } from "vitest";
import { createLiveCommands } from "../commands/live.ts";
import { startProcessesOver } from "./start-over.ts";

// These modules read the page's window when they load.
vi.mock("../state/lesson-navigation.ts", () => ({}));
vi.mock("../state/challenge-navigation.ts", () => ({}));
vi.mock("../state/ui.ts", () => ({ uiStore: { change() {} }, showError() {} }));
vi.stubGlobal("confirm", () => true);

test.each([
  ["a refusal leaves the timeouts alone", Code.FailedPrecondition, 0],
  ["a new cluster whose nodes fail to start gets the rules of elections", Code.Unavailable, 1],
])("%s", async (_title, code, callCount) => {
  const setTiming = vi.fn<() => object>(() => ({}));
  const startOver = () => Promise.reject(new ConnectError("cannot start over", code));
  const transport = createRouterTransport((router) =>
    router.service(PlaygroundService, { setTiming, startOver }),
  );
  const timing = { ...DEFAULT_TIMING, electionTimeoutMaxMs: 2000, preVote: false };
  await startProcessesOver(createLiveCommands(transport), { ...EMPTY_VIEW, timing });
  expect(setTiming).toHaveBeenCalledTimes(callCount);
});
