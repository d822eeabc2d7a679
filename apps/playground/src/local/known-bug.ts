/**
 * Implements `--bug NAME`, which bundles one node with a classic Raft bug to demonstrate the
 * invariant checker. The patches come from tools/mutants, so the flag exists only in a source
 * checkout.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Command } from "commander";
import type { Plugin } from "esbuild";
import { UsageError } from "@raftarium/system/command-line";

/** A known bug, as defined in tools/mutants/shown.ts. */
interface KnownBug {
  readonly bug: string;
  readonly see: string;
  /** Plants the bug in a bundle. */
  readonly plugin: Plugin;
}

interface BugCatalog {
  readonly DEMO_BUG_NAMES: readonly string[];
  readonly findDemoBug: (name: string) => KnownBug | null;
}

/** The node that runs with the bug. */
export const BUGGY_NODE_ID = 1;

export function addBugOption(command: Command): void {
  command.option(
    "--bug <name>",
    `start node ${BUGGY_NODE_ID} with a known bug, to see the checker detect it`,
  );
}

/** Looks up a known bug by name. Rejects with the list of valid names if there is none. */
export async function findBug(root: string, name: string): Promise<KnownBug> {
  const file = pathToFileURL(join(root, "tools/mutants/shown.ts")).href;
  const { findDemoBug, DEMO_BUG_NAMES } = (await import(file)) as BugCatalog;
  const found = findDemoBug(name);
  if (found !== null) return found;
  throw new UsageError(
    `cannot start with a bug: expected --bug ${DEMO_BUG_NAMES.join(" | ")}, got ${name}`,
  );
}
