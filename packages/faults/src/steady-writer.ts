/** The steady writer, which sends one put at a time and reports how long each one took. */
import { bytesOf } from "@raftarium/bytes";
import { STEADY_WRITER, type ObservationBody } from "@raftarium/observer";

/** The outcome of a call of the client library, whose endpoints are named by their nodes' ids. */
type PutReply = { readonly endpoint: string } & Readonly<
  | { outcome: "ok"; value: { readonly header?: { readonly raftTerm: bigint } | undefined } }
  | { outcome: "failed" | "unknown" }
>;

type Put = (
  request: { readonly key: Uint8Array; readonly value: Uint8Array },
  done: (reply: PutReply) => void,
) => void;

export interface SteadyWriterPorts {
  /** A clock that runs in cluster time. */
  readonly timers: { nowMs(): number; after(delayMs: number, task: () => void): unknown };
  readonly nodeIds: () => readonly number[];
  /** Creates a client that has the current nodes as its endpoints. */
  readonly connect: () => Put;
  readonly emit: (body: ObservationBody) => void;
}

/** Returns a function that starts or stops the writer. */
export function createSteadyWriter(ports: SteadyWriterPorts): (running: boolean) => void {
  const { timers, nodeIds, connect, emit } = ports;
  /** Identifies the current run, so that the last put of a stopped one does not continue it. */
  let currentRun: symbol | null = null;
  let client: { readonly members: string; readonly put: Put } | null = null;
  let count = 0;

  function write(run: symbol): void {
    if (run !== currentRun) return;
    const members = nodeIds().join();
    if (client?.members !== members) client = { members, put: connect() };
    const sentMs = timers.nowMs();
    count += 1;
    client.put({ key: bytesOf(STEADY_WRITER.key), value: bytesOf(String(count)) }, (reply) => {
      if (run !== currentRun) return;
      const durationMs = timers.nowMs() - sentMs;
      emit({
        kind: "steady-put-finished",
        outcome: reply.outcome,
        durationMs,
        endpointId: Number(reply.endpoint),
        term: reply.outcome === "ok" ? Number(reply.value.header?.raftTerm ?? 0) : 0,
      });
      timers.after(Math.max(0, STEADY_WRITER.intervalMs - durationMs), () => write(run));
    });
  }

  return (running) => {
    if (running === (currentRun !== null)) return;
    currentRun = running ? Symbol("run") : null;
    emit({ kind: "steady-writes-changed", running });
    if (currentRun !== null) write(currentRun);
  };
}
