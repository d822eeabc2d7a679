/** The error type of all codecs in this package. */

/**
 * Thrown for bytes or values that are invalid in this protocol. No part of the invalid input has
 * been used.
 */
export class CodecError extends Error {
  override readonly name = "CodecError";
  /**
   * The fully qualified name of the invalid message or field, such as
   * `raftarium.raft.v1.Envelope.sequence`.
   */
  readonly field: string;
  readonly expected: string;
  readonly found: string;

  constructor(verb: "encode" | "decode", field: string, expected: string, found: unknown) {
    const text = typeof found === "string" ? found : String(found);
    super(`cannot ${verb} ${field}: expected ${expected}, got ${text}`);
    this.field = field;
    this.expected = expected;
    this.found = text;
  }
}
