/** Parses JSON request bodies as etcd does, without rounding 64-bit integers. */
import { fromJson, type DescMessage, type JsonValue } from "@bufbuild/protobuf";
import { StatusError } from "../status-error.ts";
import { UndecodableRequest, type RequestDecoder } from "./decoder.ts";
import { scanJson, skipSpace } from "./json-scanner.ts";
import { NESTING_MAX, undecodedRequestError } from "./limits.ts";

/**
 * Yields the messages in a request body, and reads each only when it is asked for. The body may be
 * empty, hold one message or, for a streaming call, hold several in a row. Like
 * `RequestDecoder.protobufReader`, it yields a placeholder for an invalid message.
 */
export function* readMessages(
  desc: DescMessage,
  body: Buffer,
  decoder: RequestDecoder,
): Generator<object, undefined> {
  const limits = decoder.limitsOf(desc);
  const toPlaceholder = (error: unknown): UndecodableRequest => {
    if (error instanceof StatusError) return new UndecodableRequest(error);
    const text = `cannot read ${desc.typeName}: expected it as JSON: ${(error as Error).message}`;
    return new UndecodableRequest(undecodedRequestError(text));
  };
  try {
    for (let at = skipSpace(body, 0); at < body.length;) {
      const { end, hasLargeInteger } = scanJson(desc, body, at, limits);
      const value = parse(body.toString("utf8", at, end), hasLargeInteger);
      yield fromJson(desc, value, { ignoreUnknownFields: true, recursionLimit: NESTING_MAX });
      at = skipSpace(body, end);
    }
  } catch (error) {
    yield toPlaceholder(error);
  }
}

/**
 * A JSON reviver that keeps integers beyond 2^53 as their source text. Rounding a lease id would
 * make it refer to a different lease.
 */
const preserveLargeIntegers = (
  _key: string,
  value: unknown,
  { source }: { readonly source: string },
) =>
  typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source)
    ? source
    : value;

/** Parses JSON. A reviver makes that several times slower, so it is used only if it is needed. */
function parse(text: string, hasLargeInteger: boolean): JsonValue {
  const reviver = preserveLargeIntegers as (key: string, value: unknown) => unknown;
  return JSON.parse(text, hasLargeInteger ? reviver : undefined) as JsonValue;
}
