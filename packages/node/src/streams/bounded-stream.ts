/**
 * Writes a bounded queue of messages to one peer into a stream, as fast as the stream takes it. Streams
 * break and are replaced; whatever brings them (packages/transport, the simulator) attaches each.
 */
import type { Envelope } from "../ports.ts";
import { OutboundQueue, sizeOf, type QueueLimits } from "./outbound-queue.ts";

/** One stream, while it lasts. */
export interface EnvelopeSink {
  /** `written` is called when the message has left. False: it takes no more until it drains. */
  write(envelope: Envelope, written: () => void): boolean;
  on(event: "drain", listener: () => void): unknown;
  off(event: "drain", listener: () => void): unknown;
}

export interface BoundedStreamPorts {
  onDropped(envelope: Envelope, reason: "overflow" | "loss"): void;
}

/** What the stream may hold unwritten; beyond this, messages wait in our queue. */
const UNWRITTEN_BYTES_MAX = 256 * 1024;

export class BoundedStream {
  readonly #ports: BoundedStreamPorts;
  readonly queue: OutboundQueue;
  readonly #onDrain = (): void => {
    this.#full = false;
    this.#pump();
  };
  #sink: EnvelopeSink | null = null;
  #full = false;
  #unwrittenBytes = 0;
  #chunkUnwritten = false;
  /** A connection is being made: what is sent now may wait for it. */
  #waiting = false;

  constructor(limits: QueueLimits, ports: BoundedStreamPorts) {
    this.#ports = ports;
    this.queue = new OutboundQueue(limits, (envelope) => ports.onDropped(envelope, "overflow"));
  }

  send(envelope: Envelope): void {
    if (this.#sink === null && !this.#waiting) return this.#ports.onDropped(envelope, "loss");
    this.queue.push(envelope);
    this.#pump();
  }

  /** From now on messages wait (up to the limits) for `attach`. */
  wait(): void {
    this.#waiting = true;
  }

  attach(sink: EnvelopeSink): void {
    this.#sink = sink;
    sink.on("drain", this.#onDrain);
    this.#pump();
  }

  /** The stream is gone. What was written may or may not have arrived; what waits is lost. */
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
    while (!this.#full && this.#unwrittenBytes < UNWRITTEN_BYTES_MAX) {
      const envelope = this.queue.shift(!this.#chunkUnwritten);
      if (envelope === undefined) return;
      this.#write(sink, envelope);
    }
  }

  #write(sink: EnvelopeSink, envelope: Envelope): void {
    const bytes = sizeOf(envelope);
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
