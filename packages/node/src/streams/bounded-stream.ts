/**
 * Writes a peer's bounded message queue to a stream, respecting backpressure. When a stream breaks,
 * its provider (packages/transport or the simulator) attaches a new one.
 */
import { knob } from "@raftarium/knobs";
import type { Envelope } from "../ports.ts";
import { OutboundQueue, envelopeBytesOf, type QueueLimits } from "./outbound-queue.ts";

/** The writable side of one stream to a peer. */
export interface EnvelopeSink {
  /**
   * Writes a message and calls `written` once it has been sent. Returns false if the caller must
   * wait for `drain`.
   */
  write(envelope: Envelope, written: () => void): boolean;
  on(event: "drain", listener: () => void): unknown;
  off(event: "drain", listener: () => void): unknown;
}

export interface BoundedStreamCallbacks {
  onDropped(envelope: Envelope, reason: "overflow" | "loss"): void;
}

/** Maximum bytes buffered in the stream. Further messages wait in the queue. */
const UNWRITTEN_BYTES_MAX = knob("peerStream.unwrittenBytesMax", 256 * 1024, [500, 8000]);

export class BoundedStream {
  readonly #ports: BoundedStreamCallbacks;
  readonly queue: OutboundQueue;
  readonly #onDrain = (): void => {
    this.#full = false;
    this.#pump();
  };
  #sink: EnvelopeSink | null = null;
  #full = false;
  #unwrittenBytes = 0;
  #chunkUnwritten = false;
  /** True once a connection attempt has started, so that messages are queued instead of dropped. */
  #waiting = false;

  constructor(limits: QueueLimits, ports: BoundedStreamCallbacks) {
    this.#ports = ports;
    this.queue = new OutboundQueue(limits, (envelope) => ports.onDropped(envelope, "overflow"));
  }

  send(envelope: Envelope): void {
    if (this.#sink === null && !this.#waiting) return this.#ports.onDropped(envelope, "loss");
    this.queue.push(envelope);
    this.#pump();
  }

  /**
   * Starts queueing outgoing messages, within the queue's limits, until `attach` provides a sink to
   * write to.
   */
  wait(): void {
    this.#waiting = true;
  }

  attach(sink: EnvelopeSink): void {
    this.#sink = sink;
    sink.on("drain", this.#onDrain);
    this.#pump();
  }

  /**
   * Detaches the stream and drops all queued messages. Messages already written may or may not have
   * arrived.
   */
  close(): void {
    this.#sink?.off("drain", this.#onDrain);
    this.#sink = null;
    this.#waiting = false;
    this.#full = false;
    this.#unwrittenBytes = 0;
    this.#chunkUnwritten = false;
    for (const envelope of this.queue.clear()) this.#ports.onDropped(envelope, "loss");
  }

  #pump(): void {
    const sink = this.#sink;
    if (sink === null) return;
    while (!this.#full && this.#unwrittenBytes < UNWRITTEN_BYTES_MAX.value) {
      const envelope = this.queue.shift(!this.#chunkUnwritten);
      if (envelope === undefined) return;
      this.#write(sink, envelope);
    }
  }

  #write(sink: EnvelopeSink, envelope: Envelope): void {
    const bytes = envelopeBytesOf(envelope);
    const isChunk = envelope.message.type === "install-snapshot";
    if (isChunk) this.#chunkUnwritten = true;
    this.#unwrittenBytes += bytes;
    this.#full = !sink.write(envelope, () => {
      if (this.#sink !== sink) return;
      this.#unwrittenBytes -= bytes;
      if (isChunk) this.#chunkUnwritten = false;
      this.#pump();
    });
  }
}
