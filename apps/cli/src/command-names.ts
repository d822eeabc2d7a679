/** The client's command names, for suggestions. `raftarium` imports them without loading the client. */

export const CLIENT_COMMANDS: readonly string[] =
  `put get del txn compact watch lease lock elect propose query commands status
  move-leader member snapshot repair reset-time cluster crash restart pause resume stop remove
  transfer campaign add wipe disk clock link partition heal clients client-fault name-client speed
  freeze thaw recording check-history completion help`.split(/\s+/);

/** Returns the key-value command that a user of another store means by these words, or null. */
export function intendedCommandOf([name = "", ...args]: readonly string[]): string | null {
  // Without a key and a value, `add` adds a node.
  const addsKey = name === "add" && args.length >= 2 && !args[0]!.startsWith("-");
  if (addsKey || name === "set" || name === "write") return "put";
  if (name === "delete" || name === "rm") return "del";
  return name === "read" ? "get" : null;
}
