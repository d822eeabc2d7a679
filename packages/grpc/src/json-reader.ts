/** Parses JSON request bodies as etcd does, without rounding 64-bit integers. */
import { fromJson } from "@bufbuild/protobuf";
import type { DescMessage, JsonValue, MessageShape } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { NESTING_MAX } from "./guard.ts";
import { StatusError } from "./status-error.ts";

/** Matches braces, and whole string literals so that braces inside strings are skipped. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}]/gs;

/**
 * Parses the messages in a request body. The body may be empty, hold one message or, for a
 * streaming call, hold several in a row.
 *
 * @throws StatusError with INVALID_ARGUMENT if the body cannot be parsed.
 */
export function readMessages<D extends DescMessage>(desc: D, body: string): MessageShape<D>[] {
  try {
    return parseValues(body).map((value) =>
      fromJson(desc, value, { ignoreUnknownFields: true, recursionLimit: NESTING_MAX }),
    );
  } catch (error) {
    const text = `cannot read ${desc.typeName}: expected it as JSON: ${(error as Error).message}`;
    throw new StatusError(Status.INVALID_ARGUMENT, text);
  }
}

function parseValues(body: string): JsonValue[] {
  if (body.trim() === "") return [];
  try {
    return [parse(body)];
  } catch (error) {
    const objects = splitObjects(body);
    if (objects.length < 2) throw error;
    return objects.map(parse);
  }
}

function splitObjects(body: string): string[] {
  const objects: string[] = [];
  let depth = 0;
  let start = 0;
  for (const { 0: token, index } of body.matchAll(TOKENS)) {
    if (token === "{") depth += 1;
    if (token !== "}") continue;
    depth -= 1;
    if (depth > 0) continue;
    objects.push(body.slice(start, index + 1));
    start = index + 1;
  }
  const rest = body.slice(start);
  return rest.trim() === "" ? objects : [...objects, rest];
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

const parse = (text: string): JsonValue =>
  JSON.parse(text, preserveLargeIntegers as (key: string, value: unknown) => unknown) as JsonValue;
