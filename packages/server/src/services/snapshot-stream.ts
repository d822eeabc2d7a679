/**
 * Implements etcdserverpb.Maintenance.Snapshot, which streams a backup at the pace at which the
 * client reads.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import type { SnapshotRequest, SnapshotResponseSchema } from "@raftarium/protocol/etcd";
import { headerToWire } from "@raftarium/protocol/kv";
import type { ServerStreamCall } from "@raftarium/grpc";
import { backupOf } from "../data-dir/backup-file.ts";
import { failed } from "../base/errors.ts";
import { divergenceText } from "../replica/reports.ts";
import type { HostedStateMachine } from "../rpc/host.ts";
import type { ResponseHeaders } from "../rpc/response-headers.ts";

type SnapshotCall = ServerStreamCall<
  SnapshotRequest,
  MessageInitShape<typeof SnapshotResponseSchema>
>;

/**
 * An open snapshot pins data in the store, so the stream is aborted if the client stops reading for
 * this long.
 */
const IDLE_TIMEOUT_MS = 60_000;
/** The limit on concurrent snapshots, each of which buffers chunks of several megabytes. */
export const SNAPSHOT_STREAMS_MAX = 4;

export interface SnapshotSource {
  readonly clusterName: string;
  readonly hosted: HostedStateMachine;
  readonly headers: ResponseHeaders;
  readonly version: string;
}

/** Returns the handler of the method. Calls beyond `SNAPSHOT_STREAMS_MAX` wait in the order of arrival. */
export function snapshotHandler(source: SnapshotSource): (call: SnapshotCall) => void {
  const active = new Set<SnapshotCall>();
  const waiting = new Set<SnapshotCall>();
  const startWaiting = (): void => {
    for (const call of waiting) {
      if (active.size >= SNAPSHOT_STREAMS_MAX) return;
      waiting.delete(call);
      active.add(call);
      source.hosted.node.atRest(() => {
        if (!call.cancelled) send(call, source, () => finish(call));
      });
    }
  };
  const finish = (call: SnapshotCall): void => {
    waiting.delete(call);
    if (active.delete(call)) startWaiting();
  };
  return (call) => {
    if (call.cancelled) return;
    waiting.add(call);
    call.onClose(() => finish(call));
    startWaiting();
  };
}

function send(
  call: SnapshotCall,
  { clusterName, hosted, headers, version }: SnapshotSource,
  onDone: () => void,
): void {
  const { kind, machine } = hosted;
  if (kind === "custom" && hosted.replica.isQuarantined) {
    const text = divergenceText(hosted.node.basicStatus().id, hosted.replica.divergedIndex!);
    call.end(failed(Status.DATA_LOSS, text));
    return onDone();
  }
  const revision = kind === "kv" ? machine.stats().revision : 0;
  const header = headerToWire(revision, headers.now());
  let leftBytes = machine.snapshotBytes?.() ?? 0;
  const chunks = backupOf(
    {
      cluster: clusterName,
      stateMachine: kind,
      ...(kind === "custom" && hosted.name !== undefined && { stateMachineName: hosted.name }),
      ...(kind === "kv" && { revision }),
      takenAt: new Date().toISOString(),
    },
    machine.snapshot(),
  );
  let idleTimer: NodeJS.Timeout | undefined;
  const next = (): void => {
    clearTimeout(idleTimer);
    if (call.cancelled) return;
    const { value: chunk } = chunks.next();
    if (chunk === undefined) return call.end();
    const { bytes: blob, isLast } = chunk;
    leftBytes = Math.max(1, leftBytes - blob.length);
    idleTimer = setTimeout(() => {
      const text =
        "raftarium: the snapshot was aborted, because the client has not read from it for a minute";
      call.end(failed(Status.DEADLINE_EXCEEDED, text));
      // Release the snapshot now: the call closes only if the client reads again, which it may
      // never do.
      release();
    }, IDLE_TIMEOUT_MS).unref();
    // Yield to the event loop between chunks.
    const remainingBytes = BigInt(isLast ? 0 : leftBytes);
    call.write({ header, remainingBytes, blob, version }, () => void setImmediate(next));
  };
  const release = (): void => {
    clearTimeout(idleTimer);
    chunks.return(undefined);
    onDone();
  };
  call.onClose(release);
  next();
}
