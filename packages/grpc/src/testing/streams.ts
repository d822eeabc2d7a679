/** Starts streaming calls with a grpc-js client, from the generated descriptors. */
import type {
  DescMessage,
  DescMethodBiDiStreaming,
  DescMethodServerStreaming,
  MessageInitShape as Init,
  MessageShape as Shape,
} from "@bufbuild/protobuf";
import {
  Metadata,
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
} from "@grpc/grpc-js";
import { toMethodDefinition, type CallSettings } from "../service.ts";

/**
 * Starts a server-streaming call with a grpc-js client. The returned stream emits `data`, `error`
 * and `end`.
 */
export function callServerStream<I extends DescMessage, O extends DescMessage>(
  client: Client,
  method: DescMethodServerStreaming<I, O>,
  request: Init<I>,
  settings: Omit<CallSettings, "signal"> = {},
): ClientReadableStream<Shape<O>> {
  const { metadata = new Metadata(), ...options } = settings;
  const definition = toMethodDefinition<I, O>(method);
  return client.makeServerStreamRequest<Init<I>, Shape<O>>(
    definition.path,
    definition.requestSerialize,
    definition.responseDeserialize,
    request,
    metadata,
    options,
  );
}

/**
 * Starts a bidirectional streaming call with a grpc-js client. Write requests to the returned
 * stream, which emits `data`, `error` and `end`.
 */
export function callBidiStream<I extends DescMessage, O extends DescMessage>(
  client: Client,
  method: DescMethodBiDiStreaming<I, O>,
  settings: Omit<CallSettings, "signal"> = {},
): ClientDuplexStream<Init<I>, Shape<O>> {
  const { metadata = new Metadata(), ...options } = settings;
  const definition = toMethodDefinition<I, O>(method);
  return client.makeBidiStreamRequest<Init<I>, Shape<O>>(
    definition.path,
    definition.requestSerialize,
    definition.responseDeserialize,
    metadata,
    options,
  );
}
