/**
 * Keeps the released import path `@raftarium/protocol/grpc` working. The import is relative because
 * the gRPC package depends on this one.
 *
 * @deprecated Import `@raftarium/grpc` instead.
 */
import * as grpc from "../../grpc/src/index.ts";

export * from "../../grpc/src/index.ts";

/** @deprecated Use `Chunks` from `@raftarium/grpc`. */
export const Pieces = grpc.Chunks;
/** @deprecated Use `Chunks` from `@raftarium/grpc`. */
export type Pieces = grpc.Chunks;
/** @deprecated Use `encodeResponse` from `@raftarium/grpc`. */
export const encodeAnswer = grpc.encodeResponse;
/** @deprecated Use `callBidiStream` from `@raftarium/grpc`. */
export const callBothWays = grpc.callBidiStream;
/** @deprecated Use `serveUnaryFastPath` from `@raftarium/grpc`. */
export const servePlainCalls = grpc.serveUnaryFastPath;
export {
  /** @deprecated Use `grpcJsUnaryHandler`. */
  grpcJsUnaryHandler as unary,
} from "../../grpc/src/index.ts";
