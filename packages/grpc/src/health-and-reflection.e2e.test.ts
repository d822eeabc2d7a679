/**
 * Tests the health and reflection handlers directly. test/e2e/parity tests them with real clients.
 */
import { EventEmitter } from "node:events";
import { fromBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { status } from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { HealthCheckResponse_ServingStatus as ServingStatus } from "@raftarium/protocol/health";
import type { ServerReflectionRequest } from "@raftarium/protocol/reflection";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { createHealth } from "./health.ts";
import { createReflection } from "./reflection.ts";

class FakeCall extends EventEmitter {
  readonly request: { readonly service: string };
  readonly written: unknown[] = [];
  ended = false;

  constructor(service = "") {
    super();
    this.request = { service };
  }

  paused = false;

  write(message: unknown): boolean {
    if (this.ended) throw new Error("the handler wrote to the call after ending it");
    this.written.push(message);
    return this.written.length < 3;
  }

  onClose(listener: () => void): void {
    this.once("close", listener);
  }

  onDrain(listener: () => void): void {
    this.on("drain", listener);
  }

  onRequest(listener: (request: unknown) => void): void {
    this.on("data", listener);
  }

  onRequestsEnd(listener: () => void): void {
    this.on("end", listener);
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
  }

  end(): void {
    this.ended = true;
  }
}

test("a health watcher receives each status change of its own service exactly once", () => {
  const health = createHealth();
  const [kv, all] = [new FakeCall("kv"), new FakeCall("")];
  for (const call of [kv, all]) health.implementation.watch(call as never);
  health.setServing("kv", true);
  health.setServing("kv", true);
  health.setServing("", true);
  health.setServing("kv", false);
  expect(kv.written).toEqual([
    { status: ServingStatus.SERVICE_UNKNOWN },
    { status: ServingStatus.SERVING },
    { status: ServingStatus.NOT_SERVING },
  ]);
  expect(all.written).toEqual([
    { status: ServingStatus.SERVICE_UNKNOWN },
    { status: ServingStatus.SERVING },
  ]);
  kv.emit("close");
  health.setServing("kv", true);
  expect(kv.written).toHaveLength(3);
  health.close();
  expect(all.written.slice(2)).toEqual([{ status: ServingStatus.NOT_SERVING }]);
  expect(all.ended).toBe(true);
  health.setServing("", true);
  expect(all.written).toHaveLength(3);
});

interface ReflectionResponse {
  readonly messageResponse: {
    readonly case: string;
    readonly value: {
      readonly fileDescriptorProto: readonly Uint8Array[];
      readonly errorCode?: number;
      readonly errorMessage?: string;
    };
  };
}

function reflect(
  messageRequest: ServerReflectionRequest["messageRequest"],
): ReflectionResponse["messageResponse"] {
  const call = new FakeCall();
  createReflection([PlaygroundService]).serverReflectionInfo(call as never);
  call.emit("data", { host: "here", messageRequest });
  const [response] = call.written as ReflectionResponse[];
  if (response === undefined) throw new Error("expected a reflection response, got none");
  return response.messageResponse;
}

const filesOf = ({ value }: ReflectionResponse["messageResponse"]): string[] =>
  value.fileDescriptorProto.map((bytes) => fromBinary(FileDescriptorProtoSchema, bytes).name);

const PLAYGROUND_FILES = [
  "raftarium/playground/v1/playground.proto",
  "raftarium/control/v1/control.proto",
  "raftarium/observer/v1/observer.proto",
  "raftarium/raft/v1/raft.proto",
];

test.each([
  "raftarium.playground.v1.PlaygroundService",
  "raftarium.playground.v1.PlaygroundService.SetLink",
  "raftarium.playground.v1.SetLinkRequest",
])("reflection returns the file that defines %s together with its transitive imports", (symbol) => {
  expect(filesOf(reflect({ case: "fileContainingSymbol", value: symbol }))).toEqual(
    PLAYGROUND_FILES,
  );
});

test("reflection finds a file by its name", () => {
  const name = "raftarium/raft/v1/raft.proto";
  expect(filesOf(reflect({ case: "fileByFilename", value: name }))).toEqual([name]);
});

test("reflection stops reading requests while the client is not reading responses", () => {
  const call = new FakeCall();
  createReflection([PlaygroundService]).serverReflectionInfo(call as never);
  const request = { host: "here", messageRequest: { case: "listServices", value: "" } };
  for (const paused of [false, false, true]) {
    call.emit("data", request);
    expect(call.paused).toBe(paused);
  }
  call.emit("drain");
  expect(call.paused).toBe(false);
});

test("reflection returns an error response, not a stream error, for an unknown name or an empty request", () => {
  const unknown = reflect({ case: "fileContainingSymbol", value: "some.Thing" });
  expect(unknown).toEqual({
    case: "errorResponse",
    value: {
      errorCode: status.NOT_FOUND,
      errorMessage: "cannot find symbol some.Thing: expected one that is served here",
    },
  });
  expect(reflect({ case: "fileByFilename", value: "a.proto" }).value.errorCode).toBe(
    status.NOT_FOUND,
  );
  expect(reflect({ case: "allExtensionNumbersOfType", value: "a.B" }).value.errorCode).toBe(
    status.NOT_FOUND,
  );
  expect(reflect({ case: undefined }).value.errorCode).toBe(status.INVALID_ARGUMENT);
});
