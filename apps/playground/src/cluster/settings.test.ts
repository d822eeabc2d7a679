/** Tests how settings are sent to nodes. */
import type { Supervisor } from "@raftarium/supervisor";
import { expect, test } from "vitest";
import type { Connections } from "./connections.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { createSettings } from "./settings.ts";

test("the first Configure call to a node has a longer timeout than later ones", async () => {
  const timeoutsMs: (number | undefined)[] = [];
  const configure = async (_settings: object, options: { readonly timeoutMs?: number }) =>
    void timeoutsMs.push(options.timeoutMs);
  const link = { control: { configure } };
  const settings = createSettings(
    { views: () => [{ nodeId: 1 }] } as unknown as Supervisor,
    { to: () => link } as unknown as Connections,
    { stream: { onChange: () => {} } as unknown as ObservationStream, speed: 1, leaseReads: false },
  );
  await settings.configure(1);
  await settings.configure(1);
  // Undefined means the default timeout.
  expect(timeoutsMs).toEqual([60_000, undefined]);
});
