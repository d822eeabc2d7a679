/** Tests how settings are sent to nodes. */
import { Code, ConnectError } from "@connectrpc/connect";
import { NO_DISK_FAULT } from "@raftarium/faults";
import type { Supervisor } from "@raftarium/supervisor";
import { expect, test } from "vitest";
import type { NodeConnections } from "./connections.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { createClusterSettings } from "./settings.ts";

test("the first Configure call to a node has a longer timeout than later ones", async () => {
  const timeoutsMs: (number | undefined)[] = [];
  const configure = async (_settings: object, options: { readonly timeoutMs?: number }) =>
    void timeoutsMs.push(options.timeoutMs);
  const link = { control: { configure } };
  const settings = createClusterSettings(
    { views: () => [{ nodeId: 1 }] } as unknown as Supervisor,
    { to: () => link } as unknown as NodeConnections,
    { stream: { onChange: () => {} } as unknown as ObservationStream, speed: 1, leaseReads: false },
  );
  await settings.configure(1);
  await settings.configure(1);
  // Undefined means the default timeout.
  expect(timeoutsMs).toEqual([60_000, undefined]);
});

test("a disk failure is accepted if it crashes the node before the node responds", async () => {
  let isRunning = true;
  const configure = async () => {
    // The supervisor reports the exit only after the connection has broken.
    setImmediate(() => (isRunning = false));
    throw new ConnectError("http/2 stream closed", Code.Canceled);
  };
  const link = { control: { configure } };
  const view = { nodeId: 1, incarnation: 1 };
  const stream = { onChange: () => {}, emit: () => {} } as unknown as ObservationStream;
  const settings = createClusterSettings(
    { view: () => view, views: () => [view] } as unknown as Supervisor,
    { to: () => (isRunning ? link : undefined) } as unknown as NodeConnections,
    { stream, speed: 1, leaseReads: false },
  );
  const disk = { ...NO_DISK_FAULT, fail: true };
  await expect(settings.setHostFault({ kind: "disk", nodeId: 1, disk })).resolves.toBeUndefined();
});

test("an attached node that does not allow remote control receives no settings", async () => {
  const configuredIds: number[] = [];
  const linkTo = (nodeId: number) => ({
    control: { configure: async () => void configuredIds.push(nodeId) },
  });
  const stream = { onChange: () => {}, emit: () => {} } as unknown as ObservationStream;
  const attached = {
    expireSettings: () => {},
    requireControl: () => {},
    refusesControl: (nodeId: number) => nodeId === 2,
  };
  const settings = createClusterSettings(
    { views: () => [{ nodeId: 1 }] } as unknown as Supervisor,
    { to: linkTo } as unknown as NodeConnections,
    { stream, speed: 1, leaseReads: false, attached },
  );
  await settings.heal();
  // Node 2 joins after the first change.
  await settings.configure(2);
  expect(configuredIds).toEqual([1]);
});
