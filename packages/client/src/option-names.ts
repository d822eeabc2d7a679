/** The names of the library's options, and the advice for a name that was passed in the wrong place. */
import type {
  CallSettings,
  InternalCallSettings,
  LeaseSettings,
  RetryOptions,
} from "@raftarium/client-core";

export const CALL_OPTIONS: readonly (keyof CallSettings)[] = [
  "timeoutMs",
  "signal",
  "endpoint",
  "headers",
  "attemptsMax",
];

/** Sessions and leases pass these to `call`, so it accepts them, but its errors do not list them. */
export const INTERNAL_OPTIONS: readonly (keyof InternalCallSettings)[] = [
  "renumber",
  "onSend",
  "channel",
  "isWait",
  "skipCount",
];

export const LEASE_OPTIONS: readonly (keyof LeaseSettings)[] = [
  "ttlSeconds",
  "speed",
  ...CALL_OPTIONS,
];

export const CLIENT_OPTIONS: readonly (keyof RetryOptions | "signal" | "user" | "token")[] = [
  "timeoutMs",
  "readAttemptMs",
  "connectMs",
  "retryMs",
  "signal",
  "user",
  "token",
];

export const CONNECT_OPTIONS: readonly string[] = [
  ...CLIENT_OPTIONS,
  "tls",
  "program",
  "responseBytesMax",
];

export const TLS_OPTIONS: readonly string[] = ["trustedCaFile", "certFile", "keyFile"];
export const USER_OPTIONS: readonly string[] = ["name", "password", "fallback"];

/** Only this project's own programs pass these, so the public types and the errors omit them. */
const UNLISTED_OPTIONS: ReadonlySet<string> = new Set([
  "endpoint",
  "attemptsMax",
  "speed",
  "connectMs",
  "retryMs",
  "program",
  "responseBytesMax",
  "fallback",
]);

export function listOptions(names: readonly string[]): string {
  return names.filter((name) => !UNLISTED_OPTIONS.has(name)).join(", ");
}

const PLACES: readonly (readonly [names: readonly string[], advice: string])[] = [
  [CALL_OPTIONS, "it belongs in the options of a unary call, after the request"],
  [LEASE_OPTIONS, "it belongs in the options of holdLease, lock or campaign"],
  [CONNECT_OPTIONS, "it belongs in the options of connectNodes"],
  [TLS_OPTIONS, "it belongs in the option tls of connectNodes"],
  [["password"], "it belongs in the option user of connectNodes"],
  [["endpoints"], "the addresses are the first argument of connectNodes"],
  [["prefix"], "to select a prefix, pass rangeEnd: prefixEnd(key) beside the key"],
];

/** Returns the name, followed by its right place if it has one. */
export function describeMisplaced(name: string, requestFields: readonly string[] = []): string {
  if (requestFields.includes(name)) return `${name}; it belongs in the request`;
  const advice = PLACES.find(([names]) => names.includes(name))?.[1];
  return advice === undefined ? name : `${name}; ${advice}`;
}
