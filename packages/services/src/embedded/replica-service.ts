/** Both sides of raftarium.machine.v1.ReplicaService, through which replicas coordinate. */
import {
  create,
  fromBinary,
  toBinary,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { Status, statusName, type Respond, type ServiceHandlers } from "@raftarium/protocol/rpc";
import {
  CHECKSUMS_MAX,
  PEER_TIMEOUT_MS,
  Refusal,
  decodeChecksums,
  encodeChecksums,
  type Replica,
  type ReplicaCoordinator,
  type ReplicaPeer,
  type Reply,
  type Report,
} from "@raftarium/state-machine/replica";
import type { NodeId } from "@raftarium/node";
import { ReplicaService, type GetReplicaResponse } from "@raftarium/protocol/machine";
import { failed, unknown } from "../base/errors.ts";
import type { ServiceHost } from "../request-path/host.ts";
import { describeMistimedTimers } from "./timer-warnings.ts";

/** Runs a task of the coordinator, unless the node has stopped. An exception stops the node. */
export type Enter = (task: () => void) => void;

const { getReplica, readState, override } = ReplicaService.method;

const withIndex = (index: number): { index: bigint } => ({ index: BigInt(index) });

export function replicaService(
  coordinator: ReplicaCoordinator,
  replica: Replica,
): Omit<ServiceHandlers<typeof ReplicaService>, "proposeBatch"> {
  return {
    getReplica({ request }, done) {
      if (request.count > CHECKSUMS_MAX.value) {
        const text = `count: expected at most ${CHECKSUMS_MAX.value}, got ${request.count}`;
        return done(failed(Status.INVALID_ARGUMENT, text));
      }
      const indexes = {
        firstIndex: Number(request.firstIndex),
        appliedIndex: Number(request.appliedIndex),
      };
      coordinator.poll({ ...request, ...indexes }, replyTo(done, reportToWire));
    },
    readState: ({ request: { nodeId, transferId, appliedIndex, sequence } }, done) =>
      coordinator.readState(
        {
          nodeId: Number(nodeId),
          transferId: Number(transferId),
          appliedIndex: Number(appliedIndex),
          sequence,
        },
        replyTo(done, (chunk) => ({ ...chunk, index: BigInt(chunk.index) })),
      ),
    override({ request: { sourceId, resetsTime } }, done) {
      const source = { kind: "source", sourceId: Number(sourceId) } as const;
      coordinator.override(resetsTime ? { kind: "time-reset" } : source, replyTo(done, withIndex));
    },
    repair: ({ request }, done) =>
      coordinator.repair(Number(request.sourceId) || null, replyTo(done, withIndex)),
    resetTime: (_call, done) =>
      coordinator.resetTime(
        replyTo(done, (index) => ({
          ...withIndex(index),
          warning: describeMistimedTimers(replica),
        })),
      ),
  };
}

function replyTo<Value, Response>(
  done: Respond<Response>,
  toWire: (value: Value) => NoInfer<Response>,
): Reply<Value> {
  return (result) => {
    if (result instanceof Refusal) done(failed(Status.FAILED_PRECONDITION, result.message));
    else if (result instanceof Error) done(unknown(result.message, Status.ABORTED));
    else done(null, toWire(result));
  };
}

/** Returns a client that sends its requests on the peer stream. */
export function replicaClient(
  host: Pick<ServiceHost, "loop" | "sendToPeer" | "isCut">,
  nodeId: NodeId,
  enter: Enter,
): ReplicaPeer {
  function call<I extends DescMessage, O extends DescMessage, Value>(
    method: DescMethodUnary<I, O>,
    fields: MessageInitShape<I>,
    fromWire: (response: MessageShape<O>) => Value,
    reply: Reply<Value>,
  ): void {
    let isOpen = true;
    const finish = (result: Value | Error = new Error(`node ${nodeId} did not respond`)): void => {
      cancelTimeout();
      if (isOpen) enter(() => reply(result));
      isOpen = false;
    };
    const cancelTimeout = host.loop.after(PEER_TIMEOUT_MS, finish);
    const request = {
      method: `/${ReplicaService.typeName}/${method.name}`,
      message: toBinary(method.input, create(method.input, fields)),
      patienceMs: PEER_TIMEOUT_MS,
      headers: [],
    };
    const isSent =
      host.isCut?.(nodeId) !== true &&
      host.sendToPeer?.(nodeId, request, (response) => {
        if (response === null) return finish();
        const code = statusName(response.code);
        if (code === "OK") finish(fromWire(fromBinary(method.output, response.message)));
        else finish(new (code === "FAILED_PRECONDITION" ? Refusal : Error)(response.details));
      });
    if (isSent !== true) host.loop.soon(finish);
  }
  return {
    poll(poll, reply) {
      const indexes = {
        firstIndex: BigInt(poll.firstIndex),
        appliedIndex: BigInt(poll.appliedIndex),
      };
      call(getReplica, { ...poll, ...indexes }, reportFromWire, reply);
    },
    readState: ({ nodeId: id, transferId, appliedIndex, sequence }, reply) =>
      call(
        readState,
        {
          nodeId: BigInt(id),
          transferId: BigInt(transferId),
          appliedIndex: BigInt(appliedIndex),
          sequence,
        },
        ({ index, data, isLast }) => ({ index: Number(index), data, isLast }),
        reply,
      ),
    override(request, reply) {
      const fields =
        request.kind === "source" ? { sourceId: BigInt(request.sourceId) } : { resetsTime: true };
      call(override, fields, ({ index }) => Number(index), reply);
    },
  };
}

function reportToWire({
  acknowledged,
  ...report
}: Report): MessageInitShape<typeof getReplica.output> {
  return {
    ...report,
    checksums: encodeChecksums(report.checksums),
    divergedIndex: BigInt(report.divergedIndex),
    hashIndex: BigInt(report.hashIndex),
    ledTerm: BigInt(report.ledTerm),
    firstAcknowledgedIndex: BigInt(acknowledged?.firstIndex ?? 0),
    lastAcknowledgedIndex: BigInt(acknowledged?.lastIndex ?? 0),
  };
}

function reportFromWire(response: GetReplicaResponse): Report {
  const firstIndex = Number(response.firstAcknowledgedIndex);
  return {
    ...response,
    checksums: decodeChecksums(response.checksums),
    divergedIndex: Number(response.divergedIndex),
    hashIndex: Number(response.hashIndex),
    ledTerm: Number(response.ledTerm),
    acknowledged:
      firstIndex === 0 ? null : { firstIndex, lastIndex: Number(response.lastAcknowledgedIndex) },
  };
}
