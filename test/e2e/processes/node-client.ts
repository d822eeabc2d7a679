/**
 * A `KeyValueClient` that connects directly to a node's gRPC port, for requests that must bypass
 * the playground.
 */
import { fromJson, toJson, type DescMethodUnary, type JsonValue } from "@bufbuild/protobuf";
import { Client, credentials, status as Status, type ServiceError } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { RpcError, type RequestOptions, type KeyValueClient } from "./playground.ts";

const { rangeStream: _, ...UNARY } = KV.method;
const METHODS: readonly DescMethodUnary[] = Object.values(UNARY);

export class NodeClient implements KeyValueClient {
  readonly #client: Client;

  /** @param address the node's host:port. All requests share one persistent connection. */
  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure());
  }

  async kv<Result = object>(
    name: string,
    body: object,
    { timeoutMs = 10_000 }: RequestOptions = {},
  ): Promise<Result> {
    const method = METHODS.find((each) => each.name === name);
    if (method === undefined) throw new Error(`expected a method of KV, got ${name}`);
    const request = fromJson(method.input, body as JsonValue);
    const deadline = Date.now() + timeoutMs;
    try {
      const response = await callUnary(this.#client, method, request, { deadline });
      return toJson(method.output, response) as Result;
    } catch (error) {
      const { code, details, metadata } = error as ServiceError;
      const [outcome = null] = metadata?.get("raftarium-outcome") ?? [];
      const header = outcome === null ? null : String(outcome);
      throw new RpcError(name, Status[code] ?? "no code", details, header);
    }
  }

  close(): void {
    this.#client.close();
  }
}
