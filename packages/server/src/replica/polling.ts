/** Both sides of raftarium.machine.v1.ReplicaService, through which a leader polls the members. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import type { ServiceHandlers } from "@raftarium/grpc";
import { decodeChecksums, encodeChecksums } from "@raftarium/node";
import type { NodeApi, NodeId, Replica } from "@raftarium/node";
import { ReplicaService, type GetReplicaResponse } from "@raftarium/protocol/machine";
import { failed, failureOf } from "../base/errors.ts";
import type { ServiceHost } from "../rpc/host.ts";

/** The number of entries that one poll and one checkpoint can cover. */
export const CHECKSUMS_MAX = 16_384;
/** A node that has not applied the entries after this long responds with an error. */
const WAIT_MS_MAX = 5000;

interface Report {
  readonly latestVersion: number;
  readonly isDiverged: boolean;
  readonly checksums: readonly number[];
}

/** The response of each member that has responded. */
export type ReplicaReports = ReadonlyMap<NodeId, Report>;

const { getReplica } = ReplicaService.method;

export function replicaService(
  replica: Replica,
  node: Pick<NodeApi<unknown>, "basicStatus" | "follow">,
): ServiceHandlers<typeof ReplicaService> {
  return {
    getReplica({ request }, done) {
      const [firstIndex, count] = [Number(request.firstIndex), request.count];
      if (count > CHECKSUMS_MAX) {
        const text = `count: expected at most ${CHECKSUMS_MAX}, got ${count}`;
        return done(failed(Status.INVALID_ARGUMENT, text));
      }
      const respond = (): void =>
        done(null, {
          latestVersion: replica.versions.latest,
          isDiverged: replica.isQuarantined,
          // A diverged node reports no checksums, so that nodes that have diverged in the same way
          // cannot outvote the others.
          checksums: encodeChecksums(
            replica.isQuarantined ? [] : replica.checksums(firstIndex, count),
          ),
        });
      const lastIndex = firstIndex + count - 1;
      if (node.basicStatus().appliedIndex >= lastIndex) return respond();
      const timer = setTimeout(() => {
        unsubscribe();
        done(failureOf("timed-out"));
      }, WAIT_MS_MAX).unref();
      const unsubscribe = node.follow((appliedIndex) => {
        if (appliedIndex < lastIndex) return;
        clearTimeout(timer);
        unsubscribe();
        respond();
      });
    },
  };
}

/**
 * Polls nodes until all have responded, `isEnough` returns true, or the time is up. A node with an
 * earlier release of Raftarium is reported with version 0.
 */
export function pollReplicas(
  host: Pick<ServiceHost, "sendToPeer" | "isCut">,
  nodeIds: readonly NodeId[],
  range: { readonly firstIndex: number; readonly count: number } | null,
  timeoutMs: number,
  isEnough: (reports: ReplicaReports) => boolean = () => false,
): Promise<ReplicaReports> {
  const fields = { firstIndex: BigInt(range?.firstIndex ?? 0), count: range?.count ?? 0 };
  const request = {
    method: `/${ReplicaService.typeName}/${getReplica.name}`,
    message: toBinary(getReplica.input, create(getReplica.input, fields)),
    patienceMs: timeoutMs,
    headers: [],
  };
  const reports = new Map<NodeId, Report>();
  const open = new Set(nodeIds);
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      resolve(new Map(reports));
    };
    const timer = setTimeout(finish, timeoutMs).unref();
    for (const id of nodeIds) {
      const isSent =
        host.isCut?.(id) !== true &&
        host.sendToPeer?.(id, request, (response) => {
          open.delete(id);
          if (response?.code === Status.OK) {
            reports.set(id, reportOf(fromBinary(getReplica.output, response.message)));
          } else if (response?.code === Status.UNIMPLEMENTED) {
            reports.set(id, reportOf(create(getReplica.output)));
          }
          if (open.size === 0 || isEnough(reports)) finish();
        });
      if (isSent !== true) open.delete(id);
    }
    if (open.size === 0) finish();
  });
}

function reportOf({ latestVersion, isDiverged, checksums }: GetReplicaResponse): Report {
  return { latestVersion, isDiverged, checksums: decodeChecksums(checksums) };
}
