/** Reads tokens. No error message contains any part of a token. */
import { readSmallFile } from "@raftarium/system/bounded-files";
import { textOfFile } from "@raftarium/bytes/file-text";

/** Matches a character that gRPC metadata cannot carry. */
const NOT_IN_METADATA = /[^ -~]/;
/** Matches a character that an HTTP header cannot carry. */
const NOT_IN_HEADER = /[^\t -~\u0080-\u00FF]/;

/**
 * Reads a token from a file and trims it.
 *
 * @throws Error if the file is unreadable, or if the protocol cannot carry the token.
 */
export function readTokenFile(file: string, protocol: "grpc" | "http"): string {
  return parseToken(textOfFile(readSmallFile(file)), file, protocol);
}

/**
 * Trims a token and checks it before a library can reject it with an error that quotes it.
 *
 * @param source names the file, flag or variable in the error message.
 */
export function parseToken(text: string, source: string, protocol: "grpc" | "http"): string {
  const token = text.trim();
  const index = token.search(protocol === "grpc" ? NOT_IN_METADATA : NOT_IN_HEADER);
  if (index < 0) return token;
  const found = /[\r\n]/.test(token)
    ? "several lines"
    : `another character at position ${index + 1}`;
  throw new Error(`expected one line of printable ASCII characters in ${source}, found ${found}`);
}
