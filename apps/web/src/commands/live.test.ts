/** Tests what the commands of a live cluster send. */
import { createRouterTransport } from "@connectrpc/connect";
import { DEFAULT_TIMING } from "@raftarium/faults";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { expect, test } from "vitest";
import { actionRecorder } from "./action-recorder.ts";
import { createLiveCommands } from "./live.ts";

test("new timeouts keep the extra delay only on request, and not when they are replayed", async () => {
  const sent: boolean[] = [];
  const transport = createRouterTransport((router) =>
    router.service(PlaygroundService, {
      setTiming({ keepExtraDelay }) {
        sent.push(keepExtraDelay);
        return {};
      },
    }),
  );
  const commands = createLiveCommands(transport);
  await commands.act({ kind: "timing", timing: DEFAULT_TIMING }, { keepExtraDelay: true });
  await commands.act(actionRecorder.actions.get().at(-1)!.action);
  expect(sent).toEqual([true, false]);
});

test("a membership change whose connection breaks has an unknown outcome", async () => {
  const unary = () => Promise.reject(new TypeError("Failed to fetch"));
  const commands = createLiveCommands({ unary, stream: unary });
  const { message } = await commands.act({ kind: "wipe", nodeId: 2 });
  expect(message).toContain("The request to wipe node 2 has an unknown outcome");
});

test("a restart has no deadline in the page, unlike a crash", async () => {
  const timeoutsMs: (number | undefined)[] = [];
  const unary = (_method: unknown, _signal: unknown, timeoutMs: number | undefined) => {
    timeoutsMs.push(timeoutMs);
    return Promise.reject(new TypeError("Failed to fetch"));
  };
  const commands = createLiveCommands({ unary, stream: unary });
  for (const kind of ["crash", "restart"] as const) await commands.act({ kind, nodeId: 2 });
  expect(timeoutsMs).toEqual([15_000, undefined]);
});
