/** A timeout for one attempt of a read, which starts over whenever a part of its response arrives. */
import { Code, ConnectError } from "@connectrpc/connect";
import { onAbort, type Signal, type Timers } from "@raftarium/client-core";

export interface SilenceTimeout {
  /** Aborted after `silenceMs` without progress, after `totalMs`, or with the caller's signal. */
  readonly signal: AbortSignal;
  readonly onProgress: () => void;
  readonly end: () => void;
}

export function startSilenceTimeout(
  timers: Timers,
  silenceMs: number,
  totalMs: number,
  signal: Signal | undefined,
): SilenceTimeout {
  const controller = new AbortController();
  const deadlineMs = timers.nowMs() + totalMs;
  const expire = (): void =>
    controller.abort(new ConnectError("the operation timed out", Code.DeadlineExceeded));
  let cancel = timers.after(silenceMs, expire);
  const stopListening = onAbort([signal], () => controller.abort(signal?.reason));
  return {
    signal: controller.signal,
    onProgress() {
      cancel();
      cancel = timers.after(Math.max(0, Math.min(silenceMs, deadlineMs - timers.nowMs())), expire);
    },
    end() {
      cancel();
      stopListening();
    },
  };
}
