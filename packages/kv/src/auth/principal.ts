/**
 * Who a command is from, written before it where users have rights:
 *
 *     8  user  since  command     as in `users.ts`
 *     9  command                  the cluster itself: a lease is over, history is too long
 *
 * Without either nobody said who asks.
 */
import { ByteReader, ByteWriter } from "@raftarium/bytes";

/** A user who logged in, with the password that was set at that revision of the users. */
export interface LoggedIn {
  readonly name: string;
  readonly since: number;
}

export type Asker = LoggedIn | "nobody" | "cluster";

const USER = 8;
const CLUSTER = 9;

export function askedBy(asker: Asker, command: Uint8Array): Uint8Array {
  if (asker === "nobody") return command;
  const writer = new ByteWriter(command.length);
  if (asker === "cluster") writer.byte(CLUSTER);
  else writer.byte(USER).text(asker.name).varint(asker.since);
  return writer.raw(command).take();
}

/** @param unsaid who it is if nobody said it */
export function askerOf(bytes: Uint8Array, unsaid: Asker = "nobody"): Asker {
  if (bytes[0] === CLUSTER) return "cluster";
  if (bytes[0] !== USER) return unsaid;
  const reader = new ByteReader(bytes, 1);
  return { name: reader.text(), since: reader.varint() };
}

/** Where the command itself begins. */
export function startOf(bytes: Uint8Array): number {
  if (bytes[0] === CLUSTER) return 1;
  if (bytes[0] !== USER) return 0;
  const reader = new ByteReader(bytes, 1);
  reader.text();
  reader.varint();
  return reader.failed ? bytes.length : reader.position;
}
