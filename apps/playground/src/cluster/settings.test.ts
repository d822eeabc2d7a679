import type { Supervisor } from "@raftarium/supervisor";
import { expect, test } from "vitest";
import type { Connections } from "./connections.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { createSettings } from "./settings.ts";

test("a node may take long for its first settings, as all do at once on a slow machine", async () => {
  const patienceMs: (number | undefined)[] = [];
  const configure = async (_settings: object, options: { readonly timeoutMs?: number }) =>
    void patienceMs.push(options.timeoutMs);
  const link = { control: { configure } };
  const settings = createSettings(
    { views: () => [{ nodeId: 1 }] } as unknown as Supervisor,
    { to: () => link } as unknown as Connections,
    { stream: { onChange: () => {} } as unknown as ObservationStream, speed: 1, leaseReads: false },
  );
  await settings.configure(1);
  await settings.configure(1);
  // Undefined: as for every other call.
  expect(patienceMs).toEqual([60_000, undefined]);
});
