/**
 * Limits the bandwidth of one direction of a connection, so that a large message delays those behind
 * it. The production code implies heartbeats from the bytes that have crossed.
 */
import { envelopeBytesOf, type Envelope, type ImpliedHeartbeats } from "@raftarium/node";
import { isReply } from "@raftarium/observer";
import type { Timeline } from "../base/timeline.ts";

/** Each byte of payload stands for this many on the wire, because real megabytes would cost CPU time. */
export const PAYLOAD_SCALE = 64;
/** A receiver reads whole TLS records, which is the worst case for implied heartbeats. */
const READ_BYTES = 16 * 1024;
const HEADER_BYTES = 64;

export interface SlowLinkPorts {
  readonly timeline: Timeline;
  readonly heartbeats: ImpliedHeartbeats;
  /** Passes on a message that has crossed, or an implied heartbeat. */
  readonly transmit: (envelope: Envelope, taken: () => void) => void;
}

export class SlowLink {
  readonly #bytesPerSecond: number;
  readonly #ports: SlowLinkPorts;
  readonly #queue: { envelope: Envelope; taken: () => void; bytesLeft: number }[] = [];

  constructor(bytesPerSecond: number, ports: SlowLinkPorts) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#ports = ports;
  }

  send(envelope: Envelope, taken: () => void): void {
    const bytesLeft = HEADER_BYTES + PAYLOAD_SCALE * (envelopeBytesOf(envelope) - HEADER_BYTES);
    if (this.#queue.push({ envelope, taken, bytesLeft }) === 1) this.#scheduleRead();
  }

  /** Breaks the connection, and returns the messages that are lost with it. */
  close(): Envelope[] {
    return this.#queue.splice(0).map(({ envelope }) => envelope);
  }

  #scheduleRead(): void {
    const { timeline, heartbeats, transmit } = this.#ports;
    const first = this.#queue[0];
    if (first === undefined) return;
    const { envelope, taken } = first;
    const bytes = Math.min(first.bytesLeft, READ_BYTES);
    timeline.after(Math.floor((bytes * 1_000_000) / this.#bytesPerSecond), () => {
      if (this.#queue[0] !== first) return;
      first.bytesLeft -= bytes;
      if (first.bytesLeft === 0) this.#queue.shift();
      this.#scheduleRead();
      // A real reply travels on the connection that its receiver dialed.
      if (!isReply(envelope.message)) {
        const heartbeat = heartbeats.onBytes(bytes, timeline.nowUs() / 1000);
        if (heartbeat !== null) transmit(heartbeat, () => undefined);
        if (first.bytesLeft === 0) heartbeats.onFrame(envelope);
      }
      if (first.bytesLeft === 0) transmit(envelope, taken);
    });
  }
}

/** Returns true for a heartbeat that arises at its receiver, and so has no wire format. */
export function isImpliedHeartbeat({ message }: Envelope): boolean {
  return message.type === "append-entries" && message.implied === true;
}
