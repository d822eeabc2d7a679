/** Gives the production code of a process its event loop and its clock. */
import { createNodeClock, type EventLoop } from "@raftarium/services";
import type { SleepingClock } from "../base/calls.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import type { ServerParts } from "../environment/fleet.ts";

export function eventLoopOf({
  process,
  running: { enter, custom },
  ports: { timeline },
}: ServerParts): EventLoop {
  const nowMs = (): number => process.clockUs / 1000;
  const startTimer = (isPeriodic: boolean) => (ms: number, task: () => void) => {
    let isCanceled = false;
    const run = (): void => {
      if (isCanceled) return;
      if (isPeriodic) schedule();
      task();
    };
    const fire = (): void => enter(run);
    // As in Node.js, a timer takes at least a millisecond.
    const schedule = (): void => timeline.after(Math.round(1000 * Math.max(1, ms)), fire);
    schedule();
    return () => void (isCanceled = true);
  };
  return {
    nowMs,
    wallMs: () => custom?.wallMs() ?? Math.floor(nowMs()),
    after: startTimer(false),
    every: startTimer(true),
    soon: (task) => timeline.soon(() => enter(task)),
  };
}

/** Runs the production clock, and checks it against virtual time until a fault disturbs it. */
export function startSleepingClock(
  { process, running, ports }: ServerParts,
  loop: EventLoop,
  onTick: () => void,
): SleepingClock {
  const tickMs = ports.swarm.tickUs / 1000;
  const timing = { tickMs, heartbeatMs: tickMs * ports.swarm.heartbeatTicks };
  const startedMs = loop.nowMs();
  let countedMs = 0;
  const count = (): void => {
    process.ticks.count += Math.round((source.passedMs - countedMs) / tickMs);
    countedMs = source.passedMs;
    const lagMs = loop.nowMs() - startedMs - countedMs;
    // A timer may fire up to two milliseconds after its tick has ended.
    if (process.wasClockDisturbed || (lagMs > -1 && lagMs < tickMs + 2)) return;
    const detail = `has counted ${countedMs} ms of cluster time in ${countedMs + lagMs} ms`;
    createViolationReporter(ports.checker, process.nodeId)("no time lost", detail);
  };
  const source = createNodeClock(loop, timing, running.node, (tick) => tick, count);
  source.follow(onTick);
  return {
    catchUp() {
      source.catchUp();
      count();
    },
    reconsider: () => source.reconsider(),
    setRate: (rate) => source.set(rate, rate === 0),
  };
}
