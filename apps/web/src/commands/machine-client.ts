/** Sends the client form's commands and queries to a custom state machine in the live cluster. */
import { createGrpcWebTransport } from "@connectrpc/connect-web";
import { decodedText, parseJson } from "@raftarium/bytes";
import type { StateMachineView } from "@raftarium/observer";
import { createRequestSender, type RequestProtocol } from "./client.ts";
import type { ClusterCommands } from "./types.ts";

type Encoding = Pick<StateMachineView, "usesJson">;

/**
 * Creates a sender for which a `put` is a proposal and a `get` is a query. The request's `key` holds
 * the text to send.
 */
export function createMachineSender(encoding: Encoding): ClusterCommands["sendRequest"] {
  const encoder = new TextEncoder();
  const protocol: RequestProtocol<
    { readonly result: Uint8Array } | { readonly answer: Uint8Array }
  > = {
    read: (client, { key, serializable }, options) =>
      client.query({ question: encoder.encode(key), serializable }, options),
    async write(writer, { key }, options) {
      const proposed = await writer.propose({ command: encoder.encode(key) }, options);
      if (proposed.outcome === "ok" || proposed.result === undefined) return proposed;
      // The form knows the machine's encoding, so `rejectionOf` decides what the result means.
      return { ...proposed, outcome: "ok", value: { result: proposed.result } };
    },
    rejectionOf: (reply) =>
      "result" in reply && encoding.usesJson ? formatRejection(reply.result) : null,
    summarize(reply) {
      const bytes = "result" in reply ? reply.result : reply.answer;
      const valueBytes = encoding.usesJson ? undefined : bytes;
      return { revision: null, value: formatMachineResult(bytes, encoding), valueBytes, count: 0 };
    },
  };
  return createRequestSender(createGrpcWebTransport({ baseUrl: location.origin }), protocol);
}

/** Returns the reason why the text cannot be sent, or null if it can. A query may be empty. */
export function validateMachineInput(
  kind: "command" | "query",
  text: string,
  { usesJson }: Encoding,
): string | null {
  if (text === "") return kind === "command" ? "Enter a command to propose." : null;
  try {
    if (usesJson) parseJson(text);
    return null;
  } catch (error) {
    // The parser's hints are meant for files.
    return `The ${kind} is not valid JSON: ${(error as Error).message.replace("file truncated", `${kind} complete`)}`;
  }
}

/** Formats the result of a command, or the answer to a query. */
export function formatMachineResult(bytes: Uint8Array, { usesJson }: Encoding): string {
  return bytes.length === 0 && usesJson ? "undefined" : decodedText(bytes);
}

/** Returns the reason why the state machine rejected a command, or null if it accepted it. */
export function formatRejection(result: Uint8Array): string | null {
  const text = decodedText(result);
  if (!text.startsWith('{"$error":')) return null;
  const { $error, ...others } = JSON.parse(text) as { $error: { name: string; message: string } };
  if (Object.keys(others).length > 0) return null;
  return `the state machine rejected it: ${$error.name}: ${$error.message}`;
}
