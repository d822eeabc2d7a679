/** Tests when the playground leaves its default speed for real time. */
import { DEFAULT_TIMING } from "@raftarium/faults";
import type { ObservationBody } from "@raftarium/observer";
import { health, nodeView } from "@raftarium/observer/testing";
import { PLAYGROUND_AGENT } from "@raftarium/protocol/headers";
import { nowUs } from "@raftarium/system/event-loop";
import { expect, onTestFinished, test } from "vitest";
import { ObservationStream } from "../observations/observation-stream.ts";
import { createTimeSettings } from "./time-settings.ts";

const SLOW = 0.05;

function start(isSpeedDefault: boolean) {
  const stream = new ObservationStream({ nowUs });
  onTestFinished(() => stream.close());
  const options = { stream, speed: SLOW, isSpeedDefault, leaseReads: false };
  const time = createTimeSettings({ ...options, requireControl: () => {} }, async () => {});
  const emit = (body: ObservationBody): Promise<void> => {
    stream.emit(1, 1, body);
    return stream.caughtUp();
  };
  const elect = async (): Promise<void> => {
    await emit(health("running"));
    await emit(nodeView(1, { role: "leader" }));
  };
  const takeLease = (agent: string): Promise<void> =>
    emit({
      kind: "request-started",
      requestId: agent,
      description: "grant lease 7 for 10 s",
      write: true,
      intent: { writes: [], conditional: false, leaseId: "7" },
      client: { address: "127.0.0.1:50000", agent },
    });
  return { time, stream, elect, emit, takeLease };
}

test("a program's lease switches the default speed to real time, until the user sets a speed", async () => {
  const { time, stream, elect, takeLease } = start(true);
  await elect();
  await takeLease(`Alice ${PLAYGROUND_AGENT}`);
  expect(time.speed()).toBe(SLOW);
  await takeLease("grpc-go/1.0");
  expect(time.speed()).toBe(1);
  await expect.poll(() => stream.view()).toMatchObject({ speed: 1, defaultSpeed: SLOW });
  await time.setSpeed(SLOW);
  await takeLease("grpc-go/2.0");
  expect(time.speed()).toBe(SLOW);
  await expect.poll(() => stream.view().defaultSpeed).toBeUndefined();
});

test("a lease that is requested before the first election keeps the cluster at real time", async () => {
  const { time, elect, takeLease } = start(true);
  await takeLease("grpc-go/1.0");
  await elect();
  expect(time.speed()).toBe(1);
});

const PROGRAM = { id: "pid-7", host: "127.0.0.1", agent: "grpc-go/1.0", pid: 7, command: "" };

test.each<[string, (started: ReturnType<typeof start>) => Promise<void>]>([
  ["a script sets a speed", ({ time }) => time.setSpeed(SLOW)],
  ["a lesson sets the timing", ({ time }) => time.setTiming(DEFAULT_TIMING)],
  [
    "a program connects",
    ({ emit }) =>
      emit({
        kind: "client-event",
        clientId: PROGRAM.id,
        event: { kind: "connected", address: "127.0.0.1:50000", client: PROGRAM },
      }),
  ],
])("the default speed has longer hops until %s", async (_, change) => {
  for (const usesPage of [false, true]) {
    const started = start(true);
    await started.elect();
    await expect.poll(() => started.stream.view().extraDelayMs).toBe(20);
    if (usesPage) {
      await started.time.setSpeed(1, true);
      expect(started.time.extraDelayMs()).toBe(0);
      await started.time.setSpeed(SLOW, true);
      await started.time.setTiming({ ...DEFAULT_TIMING, preVote: false, checkQuorum: false });
      await started.time.setTiming({ ...DEFAULT_TIMING, electionTimeoutMaxMs: 900 }, true);
      await started.stream.caughtUp();
      expect(started.stream.view().extraDelayMs).toBe(20);
    }
    await change(started);
    // The page's panel does not bring the delay back either.
    await started.time.setTiming(DEFAULT_TIMING, true);
    await expect.poll(() => started.stream.view().extraDelayMs).toBeUndefined();
    expect(started.time.speed()).toBe(SLOW);
  }
});

test("a lease does not change a speed that was given with --speed", async () => {
  const { time, elect, takeLease } = start(false);
  await elect();
  expect(time.extraDelayMs()).toBe(0);
  await takeLease("grpc-go/1.0");
  expect(time.speed()).toBe(SLOW);
});
