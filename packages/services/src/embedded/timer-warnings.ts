/** Logs warnings about timers whose commands throw, and about timers that were set under a wrong clock. */
import { pluralize } from "@raftarium/bytes";
import type { LogIndex } from "@raftarium/node";
import { decodeOutcome, formatValue } from "@raftarium/state-machine";
import type { Replica, ReplicaListener } from "@raftarium/state-machine/replica";
import type { Logger } from "../request-path/host.ts";
import { createWindowCounter } from "./window-counter.ts";

/** The log names this many failures in a window of the cluster's time, and then says that more follow. */
const FAILURES_PER_WINDOW_MAX = 100;
const WINDOW_MS = 60_000;
/** A message names this many timers. */
const NAMED_KEYS_MAX = 10;
const FAILING = { warning: "RAFTARIUM_FAILING_TIMER" };

/** @param replayedIndex the last entry that an earlier run of this node has reported */
export function reportTimers(
  replica: Replica,
  replayedIndex: LogIndex,
  log: Logger,
): ReplicaListener {
  const countInWindow = createWindowCounter(WINDOW_MS);
  return {
    onTimer(index, key, _command, result) {
      if (index <= replayedIndex || !replica.isRejection(result)) return;
      const count = countInWindow(replica.state.timeMs);
      if (count <= FAILURES_PER_WINDOW_MAX) {
        const fields = { index, key, ...decodeOutcome(result), ...FAILING };
        log.warn(fields, describeFailure(replica, key, result));
      } else if (count === FAILURES_PER_WINDOW_MAX + 1) {
        const advice = "node.timers() and the metric raftarium_timers_failing show all of them";
        log.warn(FAILING, `further timers are failing, which this minute's log omits; ${advice}`);
      }
    },
    onTimeReset(index) {
      const text = index > replayedIndex ? describeMistimedTimers(replica) : "";
      if (text !== "") log.warn({ warning: "RAFTARIUM_FROZEN_TIME" }, text);
    },
  };
}

function describeFailure(replica: Replica, key: string, result: Uint8Array): string {
  const outcome = decodeOutcome(result);
  const { name, message } = "rejection" in outcome ? outcome.rejection : { name: "", message: "" };
  const failure = replica.timers!.get(key)?.failure ?? null;
  const fate =
    failure === null
      ? "It was removed, but after the upgrade to cluster version 5 such a timer is kept and tried again"
      : `That was attempt ${failure.attempts}, and the next one follows in ${(failure.retryMs - replica.state.timeMs) / 1000} s`;
  return (
    `the command of the timer ${formatValue(key)} threw ${name}: ${message}. ${fate}. ` +
    "Correct apply, or let it return instead of throwing if the timer is obsolete. node.timers() lists all timers"
  );
}

/** Names the timers that were set under a wrong time. Returns an empty string if there are none. */
export function describeMistimedTimers({ mistimedTimers }: Replica): string {
  if (mistimedTimers.length === 0) return "";
  const keys = mistimedTimers.slice(0, NAMED_KEYS_MAX).map(({ key }) => formatValue(key));
  if (keys.length < mistimedTimers.length) keys.push("…");
  return (
    `expected every timer to be set before the present time, found ${pluralize(mistimedTimers.length, "timer")} ` +
    `set under the wrong time, which will fire late: ${keys.join(", ")}; propose commands that schedule ` +
    "them again (docs/guides/upgrade-a-state-machine.md#a-wrong-clock)"
  );
}
