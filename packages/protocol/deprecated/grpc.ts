/**
 * Keeps the released import path `@raftarium/protocol/grpc` working. The import is relative because
 * the gRPC package depends on this one.
 *
 * @deprecated Import `@raftarium/grpc` instead.
 */
import type { DescService } from "@bufbuild/protobuf";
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
/** @deprecated Use `FastPath` from `@raftarium/grpc`. */
export const servePlainCalls = serveUnaryFastPath;
export {
  /** @deprecated Use `grpcJsUnaryHandler`. */
  grpcJsUnaryHandler as unary,
} from "../../grpc/src/index.ts";

type Server = ConstructorParameters<typeof grpc.FastPath>[0];

/** @deprecated Use `FastPath` from `@raftarium/grpc`. */
export function serveUnaryFastPath(
  server: Server,
  methods: ReadonlyMap<string, grpc.UnaryMethod>,
  messageBytesMax: number,
  budget = new grpc.RequestBudget(Infinity),
  decoder = new grpc.RequestDecoder(),
): () => number {
  const path = new grpc.FastPath(
    server,
    grpc.createAdmission({ messageBytesMax, budget, decoder }),
  );
  for (const method of methods.values()) path.addRoute({ ...method, kind: "unary" });
  return () => path.openCount;
}

/** @deprecated Use `FastPath` from `@raftarium/grpc`. */
export function serveBidiFastPath<S extends DescService>(
  server: Server,
  service: S,
  handlers: grpc.ServiceHandlers<S>,
  limits: Partial<grpc.Admission>,
): void {
  new grpc.FastPath(server, grpc.createAdmission(limits)).add(service, handlers);
}
