/** Refuses inputs whose types a JavaScript caller or a transport has not preserved. */
import type { Input } from "./types.ts";

/** @throws TypeError if data are not bytes, or if a sender's id is not a number */
export function validateInput(input: Input): void {
  if (input.kind === "propose") {
    for (const { data } of input.proposals) requireBytes(data, "a proposal's data");
  } else if (input.kind === "snapshot-chunk") {
    if (input.data !== null) requireBytes(input.data, "a snapshot chunk's data");
  } else if (input.kind === "message") {
    const { from, message } = input;
    if (typeof from !== "number")
      throw new TypeError(`expected the sender's id to be a number, got ${formatFound(from)}`);
    if (message.type === "install-snapshot") requireBytes(message.data, "a received chunk's data");
    if (message.type !== "append-entries") return;
    for (const { data } of message.entries) requireBytes(data, "a received entry's data");
  }
}

/** @throws TypeError unless `data` is a Uint8Array, which may belong to another realm */
export function requireBytes(data: unknown, name: string): void {
  if (data instanceof Uint8Array || tagOf(data) === "[object Uint8Array]") return;
  throw new TypeError(
    `expected ${name} to be a Uint8Array, got ${formatFound(data)}; encode text with TextEncoder, ` +
      "and send and store it in a format that preserves bytes, which JSON does not",
  );
}

/** Formats a number, or names the type of another value. */
export function formatFound(value: unknown): string {
  if (typeof value === "string" || typeof value === "bigint") return `a ${typeof value}`;
  return Object(value) === value ? tagOf(value) : String(value);
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value);
}
