/**
 * Keeps a node fast after a pause. V8 collects garbage after some idle seconds. A hidden class
 * without a live instance then dies, and V8 discards all optimized code that refers to it.
 * One empty instance of each class on the request path prevents that (`pnpm bench --pause`).
 *
 * Never retain an object of a real request, because it holds users' data, credentials and a socket.
 */
import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { DEFAULT_REQUEST_LIMITS, ProtobufScanner, RequestCostCounter } from "@raftarium/grpc";
import { createEmptyInstances } from "@raftarium/kv";
import { ChunkWriter } from "@raftarium/protocol/chunks";
import { WireReader, WireWriter } from "@raftarium/protocol/wire";
import { createEmptyCommandInstances } from "@raftarium/state-machine";

const retained: object[] = [];

export function retainHiddenClasses(): void {
  if (retained.length > 0) return;
  const empty = new Uint8Array(0);
  retained.push(
    new ProtobufScanner(empty, new RequestCostCounter("", DEFAULT_REQUEST_LIMITS)),
    new BinaryReader(empty),
    new BinaryWriter(),
    new WireReader(empty),
    new WireWriter(0),
    new ChunkWriter(),
    ...createEmptyInstances(),
    ...createEmptyCommandInstances(),
  );
}
