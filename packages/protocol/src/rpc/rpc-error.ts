/** The error with which a call ends if its gRPC status is not OK. */

/** The gRPC status codes (https://grpc.io/docs/guides/status-codes/). */
export const Status = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;

export type Status = (typeof Status)[keyof typeof Status];

const STATUS_NAMES: readonly string[] = Object.keys(Status);

/** Returns the name of a status code, such as `NOT_FOUND`. */
export function statusName(code: number): string {
  return STATUS_NAMES[code] ?? "UNKNOWN";
}

/** Request headers or trailers, by their lower-case names. */
export type HeaderMap = Readonly<Record<string, string>>;

export class RpcError extends Error {
  override readonly name: string = "RpcError";
  readonly code: Status;
  readonly details: string;
  readonly trailers: HeaderMap;

  constructor(code: Status, details: string, trailers: HeaderMap = {}) {
    // Truncating a string can leave a lone surrogate, which cannot be encoded in a trailer.
    super(details.replace(/\p{Surrogate}/gu, "\ufffd"));
    this.code = code;
    this.details = this.message;
    this.trailers = trailers;
  }
}

/** Returns an RpcError unchanged, and converts any other thrown value to INTERNAL with its message. */
export function toRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  return new RpcError(Status.INTERNAL, error instanceof Error ? error.message : String(error));
}
