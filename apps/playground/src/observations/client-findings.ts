/** Runs the drill's defect detector on users' own client programs, and emits its findings. */
import { ClientDefectDetector, createLiveFindings } from "@raftarium/drill";
import type { DeleteRangeRequest, DeleteRangeResponse } from "@raftarium/protocol/etcd";
import { readProcStat } from "@raftarium/system/proc-stat";
import type { ObservationStream } from "./observation-stream.ts";

const CHECK_MS = 250;

export interface ClientMonitor {
  /**
   * Runs a KV call of the web UI and tells the detector of its write, which nodes do not report.
   */
  readonly record: <T>(method: string, request: object, call: () => Promise<T>) => Promise<T>;
  readonly stop: () => void;
}

export function monitorClients(
  stream: Pick<ObservationStream, "onChange" | "emit" | "view">,
  nowUs: () => number,
): ClientMonitor {
  const detector = new ClientDefectDetector();
  const takeFindings = createLiveFindings(detector, isRunning);
  let isStopped = false;
  stream.onChange((view, observations) => {
    if (isStopped) return;
    for (const observation of observations) detector.observe(observation);
    detector.advance(view, nowUs());
  });
  const timer = setInterval(() => {
    detector.advance(stream.view(), nowUs());
    for (const finding of takeFindings()) stream.emit(0, 1, { kind: "client-finding", finding });
  }, CHECK_MS).unref();
  return {
    async record(method, request, call) {
      const sentUs = nowUs();
      const response = await call();
      // The casts also work for a put, which has the same `key` and `header` fields as a delete.
      const { key, rangeEnd } = request as DeleteRangeRequest;
      const { header, deleted } = response as DeleteRangeResponse;
      const deletes = method === "deleteRange" && rangeEnd.length === 0 && deleted > 0n;
      if ((method === "put" || deletes) && header !== undefined) {
        const name = Buffer.from(key).toString("latin1");
        detector.probed(name, Number(header.revision), deletes, sentUs);
      }
      return response;
    },
    stop() {
      isStopped = true;
      clearInterval(timer);
    },
  };
}

/** Returns true if the process exists. On Linux, it must also not be suspended or a zombie. */
function isRunning(pid: number): boolean {
  try {
    if (process.platform !== "linux") return process.kill(pid, 0);
    return /[RSD]/.test(readProcStat(pid)?.state ?? "");
  } catch {
    return false;
  }
}
