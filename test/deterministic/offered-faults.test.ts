/**
 * Tests that each fault that the page offers for a host or a link has the same effect on a real node
 * whose time runs, on one that is stepped, and in a simulation. The real node's controls, clock, link
 * gate and disk run under fake timers.
 */
import { FaultyDisk } from "@raftarium/disk";
import { NO_LINK_FAULT, hostFaultAction, type ClusterAction } from "@raftarium/faults";
import { envelope, heartbeat } from "@raftarium/node/testing";
import {
  DEFAULT_TIMING,
  HOST_FAULTS,
  NO_HOST_FAULTS,
  SLOW_MOTION_DELAY_MS,
} from "@raftarium/observer";
import type { BodyOf, LinkView, Observation, ObservationKind } from "@raftarium/observer";
import { ObservedCluster, PUT_REQUEST, createRng } from "@raftarium/sim-cluster/testing";
import type { Disk, DiskFile } from "@raftarium/storage";
import { NodeControls, type NodeSettings } from "@raftarium/instruments";
import { LinkGate } from "@raftarium/transport";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import * as offered from "../../apps/web/src/ui/offered-values.ts";
import { parseConfig } from "../../packages/server/src/config/load.ts";
import { overrideRaftTimes } from "../../packages/server/src/runtime/node-options.ts";
import { TickSource } from "../../packages/services/src/index.ts";

/** A fault of node 2, or of the link from node 1 to node 2. */
interface Fault {
  readonly name: string;
  readonly settings: Partial<NodeSettings>;
  readonly action: ClusterAction;
}

interface Effects {
  /** The interval of a timer that lasts `TIMER_TICKS`. */
  readonly timerMs: number;
  /** The duration of a durable write, or null if it fails. */
  readonly writeMs: number | null;
  /** The mean delay of a message, and the mean number of its copies that arrive. */
  readonly messageMs: number;
  readonly copies: number;
}

const TIMER_TICKS = 5;
const MESSAGE_COUNT = 400;
const HEARTBEATS_S = (MESSAGE_COUNT * DEFAULT_TIMING.heartbeatMs) / 1000;
const RUN_MS = 1500;

const onLink = (field: keyof LinkView, values: readonly (number | boolean)[]): Fault[] =>
  [...new Set(values)].filter(Boolean).map((value) => {
    const link = { ...NO_LINK_FAULT, source: 1, target: 2, [field]: value };
    return {
      name: `a link with ${field} ${value}`,
      settings: { links: [link] },
      action: { kind: "link", link },
    };
  });

const FAULTS: readonly Fault[] = [
  ...HOST_FAULTS.flatMap((fault) =>
    fault.dropdown.values.map(fault.dropdown.decode).map((parameters) => ({
      name: `the ${fault.kind} '${fault.dropdown.format(parameters)}'`,
      settings: fault.toFields(parameters),
      action: hostFaultAction(fault, 2, parameters),
    })),
  ),
  ...onLink("cut", [true]),
  ...onLink("delayMs", offered.ONE_LINK_DELAYS_MS),
  ...onLink("jitterMs", offered.DELAYS_MS),
  ...onLink("dropRate", [...offered.RATES, ...offered.ONE_LINK_LOSSES]),
  ...onLink("duplicateRate", offered.RATES),
];

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);

/** Returns the parts of a real node 2, around a core that has only a periodic timer. */
function startRealNode(onTimer: () => void) {
  const rng = createRng(1);
  let [ticksLeft, timerLeftUs] = [TIMER_TICKS, 0];
  const node = {
    tick(count = 1): void {
      for (ticksLeft -= count; ticksLeft <= 0; ticksLeft += TIMER_TICKS) onTimer();
    },
    waitsFor: () => ({ timerTicks: ticksLeft }),
    observe: ({ leftUs }: BodyOf<"timer-held">) => (timerLeftUs = leftUs!),
  };
  const peers = [{ id: 2, address: "127.0.0.1:7102" }];
  const source = { cluster: "test", id: 2, listen: peers[0]!.address, dataDir: "data", peers };
  const { config } = parseConfig(JSON.stringify(source), "node.yaml");
  const ticks = new TickSource({
    loop: { ...NODE_LOOP, nowMs: () => performance.now(), soon: (task) => task() },
    tickMs: config.timing.tickMs,
    onTick: (count) => node.tick(count),
    onElapsed: (count) => node.tick(count),
    ticksUntilDue: () => ticksLeft,
    onTickUs() {},
  });
  const gate = new LinkGate({
    nodeId: 2,
    nowUs: () => performance.now() * 1000,
    random: () => rng.integer(0, 999) / 1000,
  });
  const succeed = (...call: unknown[]): void => (call.at(-1) as (error: null) => void)(null);
  const file = { write: succeed, writeThrough: succeed, sync: succeed } as unknown as DiskFile;
  file.read = (_position, _length, done) => done(null, new Uint8Array());
  const inner = { open: (_path, _mode, done) => done(null, file) } as Disk;
  const disk = new FaultyDisk(inner, (delayMs, sync) => controls.delaySync(delayMs, sync));
  const toRaftTimes = overrideRaftTimes.bind(null, config);
  const parts = { config, toRaftTimes, node, ticks, gate, disk, storage: {}, playground: true };
  const controls: NodeControls = new NodeControls(parts as never);
  return { controls, gate, disk, timerLeftUs: () => timerLeftUs };
}

function measureRealNode({ settings }: Fault, frozen: boolean): Effects {
  const [startMs, timers, arrivals] = [performance.now(), [] as number[], [] as number[]];
  let [steppedMs, writeMs]: [number, number | null] = [0, null];
  const nowMs = (): number => (frozen ? steppedMs : performance.now() - startMs);
  const { controls, gate, disk, timerLeftUs } = startRealNode(() => timers.push(nowMs()));
  gate.connect({ deliver: () => arrivals.push(nowMs()), observer: () => null });
  controls.configure({ ...NO_HOST_FAULTS, speed: 1, frozen, links: [], timing: null, ...settings });
  disk.open("wal", "existing", (_error, file) =>
    file!.writeThrough([new Uint8Array(1)], 0, (error) => (writeMs = error ? null : nowMs())),
  );
  for (let count = 0; count < MESSAGE_COUNT; count += 1)
    gate.receive(envelope(heartbeat(), { sentAtUs: startMs * 1000 }));
  // Time on the host must not affect a frozen node.
  vi.advanceTimersByTime(RUN_MS);
  const { stepping } = controls;
  // These are the steps that the playground takes.
  while (controls.frozen && steppedMs < RUN_MS) {
    stepping.reportTimer();
    const [message] = gate.waiting();
    const relayedLeftUs = gate.delayedEvents(1)[0]?.leftUs;
    const leftUs = Math.min(timerLeftUs(), message?.leftUs ?? Infinity, relayedLeftUs ?? Infinity);
    steppedMs += Math.max(0, leftUs - 1) / 1000;
    if (leftUs > 1) stepping.pass(leftUs - 1);
    if (leftUs === relayedLeftUs) stepping.deliverRelayed();
    else if (leftUs === message?.leftUs) stepping.message(message.envelope, "deliver");
    else stepping.fireTimer();
  }
  controls.stop();
  const timerMs = timers.at(-1)! / timers.length;
  return { timerMs, writeMs, messageMs: mean(arrivals), copies: arrivals.length / MESSAGE_COUNT };
}

/** Measures the link while node 1 leads, and then the host while node 2 leads. */
function measureSimulation({ action }: Fault): Effects {
  const onlyIf = (kind: string): ClusterAction[] => (action.kind === kind ? [action] : []);
  const sim = new ObservedCluster(1, 2).run(1);
  const observe = (seconds: number, ...actions: ClusterAction[]) => {
    const from = sim.observations.length;
    for (const each of actions) sim.cluster.act(each);
    const all = sim.run(seconds).observations.slice(from);
    return (nodeId: number, kind: ObservationKind): Observation[] =>
      all.filter((each) => each.nodeId === nodeId && each.body.kind === kind);
  };
  const timing = { ...DEFAULT_TIMING, electionTimeoutMinMs: 60_000, electionTimeoutMaxMs: 60_000 };
  observe(1, { kind: "timing", timing }, { kind: "transfer-leadership", nodeId: 1 });
  const onLinks = observe(action.kind === "link" ? HEARTBEATS_S : 1, ...onlyIf("link"));
  const received = onLinks(2, "message-received");
  const delays = received.map(
    ({ timeUs, body }) => (timeUs - (body as BodyOf<"message-received">).sentAtUs) / 1000,
  );
  const copies = received.length / onLinks(1, "message-sent").length;

  observe(2, { kind: "heal" }, { kind: "transfer-leadership", nodeId: 2 });
  const sent = observe(1, ...onlyIf("clock"))(2, "message-sent");
  const timerMs = (sent.at(-1)!.timeUs - sent.at(-2)!.timeUs) / 1000;
  // The value exceeds the space that the log has reserved on a full disk.
  const request = { ...PUT_REQUEST, nodeId: 2, value: "x".repeat(100_000) };
  const onDisk = observe(1, ...onlyIf("disk"), { kind: "request", request });
  const [appended] = onDisk(2, "log-appended");
  // A node also reports its durable index while it waits for a slow disk.
  const durable = onDisk(2, "durable-advanced").find(({ body }) => !("waitingSinceUs" in body));
  const writeMs = durable && appended ? (durable.timeUs - appended.timeUs) / 1000 : null;
  return { timerMs, writeMs, messageMs: mean(delays), copies };
}

/** Matches effects whose timer differs by 1 %, and whose other figures differ by the given share. */
function near({ timerMs, writeMs, messageMs, copies }: Effects, share: number, slackMs: number) {
  const within = (value: number, slack: number): unknown =>
    expect.closeTo(value, -Math.log10(2 * slack));
  return {
    timerMs: within(timerMs, timerMs / 100),
    writeMs: writeMs === null ? null : within(writeMs, slackMs),
    messageMs: within(messageMs, messageMs * share + slackMs),
    copies: within(copies, share),
  };
}

test.each(FAULTS)("$name acts alike when time runs, is stepped and is simulated", (fault) => {
  const running = measureRealNode(fault, false);
  expect(measureRealNode(fault, true), "stepped").toEqual(near(running, 0.001, 1));
  // A simulated link has a latency of its own, and other random numbers.
  const simulated = measureSimulation(fault);
  const messageMs = simulated.copies && simulated.messageMs - SLOW_MOTION_DELAY_MS;
  expect({ ...simulated, messageMs }, "simulated").toEqual(near(running, 0.1, 5));
});
