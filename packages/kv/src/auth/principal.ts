/**
 * Encodes the principal of a command, which precedes the command when auth is enabled:
 *
 *     8  user  since  command     an authenticated user (see `User`)
 *     9  command                  the cluster itself: lease expiry or automatic compaction
 *
 * A command without a prefix is anonymous.
 */
import { ByteReader, ByteWriter } from "@raftarium/bytes";

/**
 * An authenticated user. `since` is the auth revision at which the password used for the login was
 * set.
 */
export interface AuthenticatedUser {
  readonly name: string;
  readonly since: number;
}

export type Principal = AuthenticatedUser | "nobody" | "cluster";

const USER = 8;
const CLUSTER = 9;

export function withPrincipal(principal: Principal, command: Uint8Array): Uint8Array {
  if (principal === "nobody") return command;
  const writer = new ByteWriter(command.length);
  if (principal === "cluster") writer.byte(CLUSTER);
  else writer.byte(USER).text(principal.name).varint(principal.since);
  return writer.raw(command).take();
}

/** Returns the principal of an encoded command, or `fallback` if the command has none. */
export function principalOf(bytes: Uint8Array, fallback: Principal = "nobody"): Principal {
  if (bytes[0] === CLUSTER) return "cluster";
  if (bytes[0] !== USER) return fallback;
  const reader = new ByteReader(bytes, 1);
  return { name: reader.text(), since: reader.varint() };
}

/**
 * Returns the offset at which an encoded command starts, after the prefix that identifies its
 * principal.
 */
export function commandOffset(bytes: Uint8Array): number {
  if (bytes[0] === CLUSTER) return 1;
  if (bytes[0] !== USER) return 0;
  const reader = new ByteReader(bytes, 1);
  reader.text();
  reader.varint();
  return reader.failed ? bytes.length : reader.position;
}
