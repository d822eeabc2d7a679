/** Logs the start and the end of each snapshot that this node sends or receives. */
import type { Envelope, LogIndex, NodeId, Transport } from "@raftarium/node";
import type { Log } from "../base/logger.ts";

/** A transfer without a chunk for this long is reported, in cluster time. */
const STALLED_MS = 30_000;

interface Transfer {
  readonly verb: "sending" | "receiving";
  readonly term: number;
  readonly snapshotIndex: LogIndex;
  readonly startedMs: number;
  activeMs: number;
  bytes: number;
  isDone: boolean;
}

export class SnapshotLog {
  readonly #log: Pick<Log, "info" | "warn">;
  /** The latest transfer with each peer. A finished one stays, because its chunks may be repeated. */
  readonly #transfers = new Map<NodeId, Transfer>();
  #nowMs = 0;

  constructor(log: Pick<Log, "info" | "warn">) {
    this.#log = log;
  }

  /** Returns a transport that observes the messages that it sends. */
  around(transport: Transport): Transport {
    return {
      send: (envelope) => {
        this.observe("sending", envelope.target, envelope.message);
        transport.send(envelope);
      },
    };
  }

  /** Must be called with every message, because a transfer can be shorter than a tick. */
  observe(verb: Transfer["verb"], peerId: NodeId, message: Envelope["message"]): void {
    if (message.type === "install-snapshot") {
      const term = message.firstTerm ?? message.term;
      const transfer = this.#transferOf(verb, peerId, term, message.snapshot.index);
      transfer.activeMs = this.#nowMs;
      transfer.bytes = Math.max(transfer.bytes, message.offset + message.data.length);
    } else if (message.type === "install-snapshot-response" && message.done) {
      const transfer = this.#transfers.get(peerId);
      if (transfer?.snapshotIndex !== message.snapshotIndex || transfer.isDone) return;
      transfer.isDone = true;
      this.#log.info(this.#fieldsOf(peerId, transfer), `finished ${transfer.verb} a snapshot`);
    }
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    for (const [peerId, { activeMs }] of this.#transfers)
      if (nowMs - activeMs >= STALLED_MS) this.#forget(peerId);
  }

  #transferOf(
    verb: Transfer["verb"],
    peerId: NodeId,
    term: number,
    snapshotIndex: LogIndex,
  ): Transfer {
    const known = this.#transfers.get(peerId);
    if (known?.term === term && known.snapshotIndex === snapshotIndex) return known;
    this.#forget(peerId);
    const startedMs = this.#nowMs;
    const transfer = { verb, term, snapshotIndex, startedMs, activeMs: 0, bytes: 0, isDone: false };
    this.#transfers.set(peerId, transfer);
    this.#log.info({ peerId, snapshotIndex }, `started ${verb} a snapshot`);
    return transfer;
  }

  #forget(peerId: NodeId): void {
    const transfer = this.#transfers.get(peerId);
    this.#transfers.delete(peerId);
    if (transfer?.isDone !== false) return;
    this.#log.warn(
      this.#fieldsOf(peerId, transfer),
      `stopped ${transfer.verb} an incomplete snapshot`,
    );
  }

  #fieldsOf(peerId: NodeId, { snapshotIndex, bytes, startedMs }: Transfer): object {
    return { peerId, snapshotIndex, bytes, durationMs: Math.round(this.#nowMs - startedMs) };
  }
}
