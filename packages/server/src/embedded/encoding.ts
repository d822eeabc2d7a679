/** Converts between the host program's values and the bytes of requests and responses. */
import { viewAsBytes } from "@raftarium/grpc";
import { RaftError } from "@raftarium/services";
import { decodeAnswer, encodeValue, formatValue } from "@raftarium/state-machine";
import type { ResolvedOptions } from "./options.ts";

/** @throws RaftError if the value cannot be encoded, or is too large */
export function encodeRequest(
  action: string,
  value: unknown,
  { custom, config }: ResolvedOptions,
  address: string,
): Uint8Array {
  try {
    if (custom === null) {
      throw new TypeError(
        "expected a node with a stateMachine, got one that runs the key-value store; " +
          `connect an etcd client to ${address} instead`,
      );
    }
    const bytes = custom.isDefined ? encodeValue(value) : copyOfBytes(value);
    if (bytes.length <= config.limits.requestBytesMax) return bytes;
    throw new RangeError(
      `expected at most ${config.limits.requestBytesMax} bytes (limits.requestBytesMax), got ${bytes.length}`,
    );
  } catch (cause) {
    const message = `cannot ${action}: ${(cause as Error).message}`;
    throw new RaftError("invalid", "failed", message, { cause });
  }
}

/** The copy keeps the log safe from a caller that reuses its buffer. */
function copyOfBytes(value: unknown): Uint8Array {
  if (!ArrayBuffer.isView(value)) {
    throw new TypeError(`expected a Uint8Array, got ${formatValue(value)}`);
  }
  // Small Buffers share a pool, whereas a separate ArrayBuffer costs a microsecond.
  return viewAsBytes(Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength)));
}

/** Yields to the event loop while it decodes a large answer. */
export async function decodeQueryAnswer(
  answer: Uint8Array,
  { custom }: ResolvedOptions,
): Promise<unknown> {
  if (custom?.isDefined !== true) return new Uint8Array(answer);
  const steps = decodeAnswer(answer);
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    await new Promise((resolve) => setImmediate(resolve));
  }
}
