/**
 * Both sides of a repair, in which a node replaces its state with a healthy member's. The node stops
 * applying entries, restores a snapshot that is at least as recent, and skips the entries that the
 * snapshot covers. Its log and its vote are not involved.
 */
import { ByteWriter, EMPTY } from "@raftarium/bytes";
import { membersOf, type LogIndex, type NodeId } from "@raftarium/raft";
import type { Restore, SnapshotGate, StateMachine } from "@raftarium/node";
import { PEER_TIMEOUT_MS, Refusal } from "../base/ports.ts";
import type {
  CoordinatorPorts,
  ReplicaNode,
  Reply,
  StateChunk,
  StateRequest,
} from "../base/ports.ts";
import type { ReplicaState } from "../base/snapshot-header.ts";
import type { Health } from "./health.ts";

interface Replica {
  readonly state: ReplicaState;
  readonly health: Health;
  readonly replicated: Pick<StateMachine, "snapshot">;
  readonly gate: Pick<SnapshotGate, "maySnapshot">;
  replaceState(index: LogIndex): Restore;
}

interface Transfer {
  readonly transferId: number;
  readonly index: LogIndex;
  readonly chunks: IterableIterator<Uint8Array>;
  /** The part of the last chunk that has not been sent. */
  rest: Uint8Array;
  sequence: number;
  usedMs: number;
}

/** Serves snapshots of a healthy node's current state. */
export class StateSender {
  readonly #replica: Replica;
  readonly #ports: CoordinatorPorts;
  readonly #transfers = new Map<NodeId, Transfer>();

  constructor(replica: Replica, ports: CoordinatorPorts) {
    this.#replica = replica;
    this.#ports = ports;
  }

  /** Must be called while no command is partially applied. */
  read(request: StateRequest, appliedIndex: LogIndex): StateChunk | Error {
    const { nodeId, transferId, sequence } = request;
    const replica = this.#replica;
    if (replica.health.divergedIndex !== null) return new Error("it has diverged");
    if (sequence === 0) {
      // A copy would decide the tie, which only the missing voters or the operator may do.
      if (replica.state.tiedIndex > 0) return new Error("it is part of a tie");
      if (!replica.gate.maySnapshot(appliedIndex)) return new Error("it has not caught up");
      this.#end(nodeId);
      const chunks = replica.replicated.snapshot();
      const start = { transferId, index: appliedIndex, chunks, rest: EMPTY, sequence, usedMs: 0 };
      this.#transfers.set(nodeId, start);
    }
    const transfer = this.#transfers.get(nodeId);
    if (transfer?.transferId !== transferId || transfer.sequence !== sequence) {
      return new Error("it has abandoned the transfer");
    }
    transfer.sequence += 1;
    transfer.usedMs = this.#ports.clusterMs();
    const chunk = nextChunk(transfer, this.#ports.stateChunkBytes);
    if (chunk.isLast) this.#transfers.delete(nodeId);
    return chunk;
  }

  /** Ends the transfers whose receivers have given up by the given time. */
  expire(clusterMs: number): void {
    for (const [nodeId, { usedMs }] of this.#transfers) {
      if (clusterMs > usedMs + 2 * PEER_TIMEOUT_MS) this.#end(nodeId);
    }
  }

  #end(nodeId: NodeId): void {
    this.#transfers.get(nodeId)?.chunks.return?.();
    this.#transfers.delete(nodeId);
  }
}

function nextChunk(transfer: Transfer, bytesMax: number): StateChunk {
  const { index, chunks } = transfer;
  const data = new ByteWriter();
  while (data.length < bytesMax) {
    if (transfer.rest.length === 0) {
      const next = chunks.next();
      if (next.done === true) return { index, data: data.take(), isLast: true };
      // The state machine yields an empty chunk to pause, so that other work can run.
      if (next.value.length === 0) break;
      transfer.rest = next.value;
    }
    const part = transfer.rest.subarray(0, bytesMax - data.length);
    transfer.rest = transfer.rest.subarray(part.length);
    data.raw(part);
  }
  return { index, data: data.take(), isLast: false };
}

/**
 * Replaces the state of a paused replica with that of the first healthy member that responds.
 *
 * @param reply receives the index of the new state
 */
export function fetchState(
  node: ReplicaNode,
  replica: Replica,
  ports: CoordinatorPorts,
  reply: Reply<LogIndex>,
): void {
  const { id: nodeId, appliedIndex } = node.basicStatus();
  const sources = membersOf(node.configuration()).filter((id) => id !== nodeId);
  const transferId = ports.randomSeed();
  const problems: string[] = [];

  let isKept = false;

  const tryNextSource = (): void => {
    const sourceId = sources.shift();
    if (sourceId !== undefined) return read(sourceId, 0, null);
    const found = problems.length === 0 ? "none" : `none (${problems.join("; ")})`;
    const advice = "start one, or name the node whose state the cluster should keep as the source";
    reply(
      new Refusal(`expected a healthy member to copy the state from, found ${found}; ${advice}`),
    );
  };
  const read = (sourceId: NodeId, sequence: number, started: Restore | null): void =>
    ports.peer(sourceId).readState({ nodeId, transferId, appliedIndex, sequence }, (chunk) => {
      if (chunk instanceof Error) {
        started?.abort?.();
        problems.push(`node ${sourceId}: ${chunk.message}`);
        return tryNextSource();
      }
      if (!isKept) {
        // The state is kept only once a source has responded. That may take long, so the transfer restarts.
        isKept = true;
        return ports.keepState(replica.health.divergedIndex ?? appliedIndex, (error) =>
          error === null ? read(sourceId, 0, null) : reply(error),
        );
      }
      const restoring = started ?? replica.replaceState(chunk.index);
      restoring.write(chunk.data);
      if (!chunk.isLast) return read(sourceId, sequence + 1, restoring);
      restoring.end();
      reply(chunk.index);
    });
  tryNextSource();
}
