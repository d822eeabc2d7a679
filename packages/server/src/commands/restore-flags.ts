/** The flags that modify `--restore`, with the names and rules of `etcdutl snapshot restore`. */

interface RestoreFlags {
  readonly restore?: string | undefined;
  readonly "bump-revision": string;
  readonly "mark-compacted": boolean;
}

/**
 * Returns the amount to add to the snapshot's revision, or 0 to keep it.
 *
 * @throws Error if the flags are invalid.
 */
export function revisionBumpOf(flags: RestoreFlags): number {
  const text = flags["bump-revision"];
  const amount = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(amount)) {
    throw new Error(
      `expected --bump-revision to be a whole number below 2^53, got ${JSON.stringify(text)}`,
    );
  }
  if (amount > 0 !== flags["mark-compacted"]) {
    throw new Error(
      "expected --bump-revision (above 0) and --mark-compacted together, got only one of them",
    );
  }
  if (amount > 0 && flags.restore === undefined) {
    throw new Error("expected --bump-revision together with --restore, got it alone");
  }
  return amount;
}
