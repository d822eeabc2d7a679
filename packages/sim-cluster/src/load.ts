/**
 * Generates a steady write load on the current leader and reports throughput and latency, like the
 * playground's load generator.
 */
import { createLoadMeter, loadKey } from "@raftarium/faults";
import { bytesOf, encodePut } from "@raftarium/kv";
import { leaderOf } from "@raftarium/sim-environment/environment/fleet";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { ClusterServices } from "./options.ts";

const INTERVAL_US = 10_000;
const REPORT_US = 250_000;

/**
 * Returns a function that sets the target rate in requests per second. A rate of 0 stops the load.
 */
export function createLoad({ timeline, fleet, emit }: ClusterServices) {
  let targetRate = 0;
  let isRunning = false;
  /** Fractional number of requests that are due but not yet sent. */
  let owed = 0;
  let sent = 0;
  let inFlight = 0;
  /** The current leader. When it changes, the requests in flight count as failed. */
  let leader: VirtualProcess | null = null;
  let reportedUs = 0;
  let meter = createLoadMeter(0, 0);

  function sendDue(): void {
    isRunning = targetRate > 0;
    if (!isRunning) return;
    const leading = leaderOf(fleet);
    if (leading !== leader) {
      leader = leading;
      meter.failed(inFlight, timeline.nowUs());
      inFlight = 0;
    }
    owed += (targetRate * INTERVAL_US) / 1_000_000;
    const sentBefore = sent;
    for (; owed >= 1; owed -= 1) {
      if (leading === null) meter.failed(1, timeline.nowUs());
      else if (meter.admit(1, inFlight, timeline.nowUs()) > 0) put(leading);
    }
    if (sent > sentBefore) emit(0, { kind: "requests-omitted", count: sent - sentBefore });
    if (timeline.nowUs() - reportedUs >= REPORT_US) report();
    timeline.after(INTERVAL_US, sendDue);
  }

  function put(target: VirtualProcess): void {
    const startedUs = timeline.nowUs();
    sent += 1;
    inFlight += 1;
    const command = encodePut(bytesOf(loadKey(sent)), bytesOf(String(sent)));
    target.inside(({ node }) =>
      node.propose(command, ({ kind }) => {
        if (target !== leader) return;
        inFlight -= 1;
        if (kind === "applied") meter.answered(startedUs, timeline.nowUs());
        else meter.failed(1, timeline.nowUs());
      }),
    );
  }

  function report(): void {
    reportedUs = timeline.nowUs();
    emit(0, { kind: "load-changed", load: meter.read(reportedUs, 1) });
  }

  return (requestsPerSecond: number, isCopied = false): void => {
    targetRate = requestsPerSecond;
    meter = createLoadMeter(targetRate, timeline.nowUs());
    report();
    if (isRunning) return;
    if (!isCopied) return sendDue();
    // A copy stays in its original's state until time passes.
    isRunning = true;
    timeline.after(INTERVAL_US, sendDue);
  };
}
