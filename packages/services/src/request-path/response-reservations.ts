/**
 * Bounds the memory for the responses to writes that read ranges. Such a response is built when the
 * write is applied, which cannot wait for memory, so the write waits before it is proposed.
 */
import { knob } from "@raftarium/knobs";
import type { Call, Respond } from "@raftarium/protocol/rpc";
import { assert } from "@raftarium/raft/assert";
import type { EventLoop } from "../base/event-loop.ts";

/** A write whose response cannot exceed this size needs no reservation. */
const UNRESERVED_BYTES_MAX = knob("reservations.unreservedBytesMax", 256 * 1024, [0, 500]);

type ReservingCall = Pick<Call, "cancelled" | "onClose">;

export class ResponseReservations {
  readonly #bytesMax: number;
  readonly #loop: EventLoop;
  #reservedBytes = 0;
  /** The writes that wait for a reservation, oldest first. */
  readonly #waiting = new Set<{ readonly bytes: number; readonly start: () => void }>();

  constructor(bytesMax: number, loop: EventLoop) {
    this.#loop = loop;
    this.#bytesMax = bytesMax;
  }

  /** Calls `write` once `bytes` are available, and holds them until it responds or the call ends. */
  run<Response>(
    bytes: number,
    call: ReservingCall,
    done: Respond<Response>,
    write: (done: Respond<Response>) => void,
  ): void {
    if (bytes <= UNRESERVED_BYTES_MAX.value) return write(done);
    if (call.cancelled) return;
    let heldBytes = 0;
    const waiter = {
      bytes: Math.min(bytes, this.#bytesMax),
      start: (): void => {
        heldBytes = waiter.bytes;
        this.#reservedBytes += heldBytes;
        assert(
          this.#reservedBytes <= this.#bytesMax,
          "the reservations must not exceed their limit",
        );
        write((error, response) => {
          stopListening();
          release();
          done(error, response);
        });
      },
    };
    const release = (): void => {
      this.#waiting.delete(waiter);
      this.#reservedBytes -= heldBytes;
      assert(this.#reservedBytes >= 0, "more bytes were released than were reserved");
      heldBytes = 0;
      if (this.#waiting.size > 0) this.#loop.soon(() => this.#startWaiting());
    };
    const stopListening = call.onClose(release);
    this.#waiting.add(waiter);
    this.#startWaiting();
  }

  #startWaiting(): void {
    for (const waiter of this.#waiting) {
      if (this.#reservedBytes + waiter.bytes > this.#bytesMax) return;
      this.#waiting.delete(waiter);
      waiter.start();
    }
  }
}
