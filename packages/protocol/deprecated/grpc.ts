/**
 * Keeps the released import path `@raftarium/protocol/grpc` working. The import is relative because
 * the gRPC package depends on this one.
 *
 * @deprecated Import `@raftarium/grpc` instead.
 */
export * from "../../grpc/src/index.ts";
