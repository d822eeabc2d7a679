/**
 * Bounds the cost of decoding requests, for every method and every transport. A scan rejects a
 * request that is too wide, too deep or too large before anything is decoded.
 */
import type { DescMessage } from "@bufbuild/protobuf";
import { StatusError } from "../status-error.ts";
import { DEFAULT_REQUEST_LIMITS, undecodedRequestError, type RequestLimits } from "./limits.ts";
import { scanProtobuf } from "./protobuf-scanner.ts";

/** A request of at most this size is cheap and cannot nest too deeply, so it needs no scan. */
const UNSCANNED_BYTES_MAX = 192;

/** Passed to the handler wrapper in place of a request that could not be decoded. */
export class UndecodableRequest {
  readonly error: StatusError;

  constructor(error: StatusError) {
    this.error = error;
  }
}

export class RequestDecoder {
  readonly limitsOf: (desc: DescMessage) => RequestLimits;

  constructor(limitsOf: RequestDecoder["limitsOf"] = () => DEFAULT_REQUEST_LIMITS) {
    this.limitsOf = limitsOf;
  }

  /**
   * Returns a function that reads protobuf requests with `decode`. It never throws, and may return
   * an `UndecodableRequest`.
   */
  protobufReader(desc: DescMessage, decode: (bytes: Buffer) => object): (bytes: Buffer) => object {
    const limits = this.limitsOf(desc);
    return (bytes) => {
      try {
        if (bytes.length > UNSCANNED_BYTES_MAX) scanProtobuf(desc, bytes, limits);
        return decode(bytes);
      } catch (error) {
        return toPlaceholder(desc, bytes, error);
      }
    };
  }
}

function toPlaceholder({ typeName }: DescMessage, bytes: Buffer, error: unknown): object {
  if (error instanceof StatusError) return new UndecodableRequest(error);
  const text =
    `cannot read ${typeName}: expected a message of this type, got ${bytes.length} bytes that do not ` +
    `parse (${(error as Error).message}); does the client use the same version of the protocol?`;
  return new UndecodableRequest(undecodedRequestError(text));
}
