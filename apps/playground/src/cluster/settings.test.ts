/** Tests how settings are sent to nodes. */
import { Code, ConnectError } from "@connectrpc/connect";
import { NO_DISK_FAULT } from "@raftarium/faults";
import { EMPTY_VIEW, type Observation } from "@raftarium/observer";
import type { Supervisor } from "@raftarium/supervisor";
import { expect, test } from "vitest";
import type { NodeConnections } from "./connections.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { createClusterSettings } from "./settings.ts";

const OPTIONS = { speed: 1, leaseReads: false, report: expect.unreachable };

test("the first Configure call to a node has a longer timeout than later ones", async () => {
  const timeoutsMs: (number | undefined)[] = [];
  const configure = async (_settings: object, options: { readonly timeoutMs?: number }) =>
    void timeoutsMs.push(options.timeoutMs);
  const link = { control: { configure } };
  const settings = createClusterSettings(
    { views: () => [{ nodeId: 1 }] } as unknown as Supervisor,
    { to: () => link } as unknown as NodeConnections,
    { ...OPTIONS, stream: { onChange: () => {} } as unknown as ObservationStream },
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
    { ...OPTIONS, stream },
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
    { ...OPTIONS, stream, attached },
  );
  await settings.heal();
  // Node 2 joins after the first change.
  await settings.configure(2);
  expect(configuredIds).toEqual([1]);
});

test("the clients of attached nodes are not reported as absent", () => {
  const stream = { onChange: () => {}, view: () => EMPTY_VIEW } as unknown as ObservationStream;
  const create = (options: object) =>
    createClusterSettings({} as Supervisor, {} as NodeConnections, {
      ...OPTIONS,
      stream,
      ...options,
    });
  expect(create({}).listClients()).toEqual([]);
  const attached = create({ attached: {} });
  expect(() => attached.listClients()).toThrow("do not report their clients");
  expect(() => attached.nameClient("7", "orders")).toThrow("do not report their clients");
});

test("the user is told if the end of a client's fault does not reach a node", async () => {
  let isReachable = true;
  const configure = async () => {
    if (!isReachable) throw new ConnectError("timed out", Code.DeadlineExceeded);
  };
  const listeners: Parameters<ObservationStream["onChange"]>[0][] = [];
  const stream = {
    onChange: listeners.push.bind(listeners),
    emit: () => {},
    view: () => EMPTY_VIEW,
  } as unknown as ObservationStream;
  const reports: string[] = [];
  const settings = createClusterSettings(
    { views: () => [{ nodeId: 1 }] } as unknown as Supervisor,
    { to: () => ({ control: { configure } }) } as unknown as NodeConnections,
    { ...OPTIONS, stream, report: (text) => void reports.push(text) },
  );
  await settings.setClientFault("pid-7", "lose-response");
  isReachable = false;
  const event = { kind: "write", response: "lost" };
  const body = { kind: "client-event", clientId: "pid-7", event };
  for (const listener of listeners) listener(EMPTY_VIEW, [{ nodeId: 1, body } as Observation]);
  await expect
    .poll(() => reports.join())
    .toMatch(/^Client pid-7 lost one .* has not reached node 1 /);
});
