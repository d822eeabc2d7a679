/** Founds or restores several local nodes with one command, and prints that command after a refusal. */
import { statSync } from "node:fs";
import { join, relative } from "node:path";
import { CommanderError } from "commander";
import { createLog, type Log } from "@raftarium/server/base/logger";
import { bootstrapAll } from "@raftarium/server/commands/bootstrap";
import { restoreAll, type RestoreOptions } from "@raftarium/server/commands/restore";
import { MissingBumpError } from "@raftarium/server/commands/restore-start";
import {
  listDisagreements,
  listLocalFounders,
  requireOneCluster,
  type FounderFile,
} from "@raftarium/server/config/founder-files";
import { loadConfig, rejectCopiedFile } from "@raftarium/server/config/load";
import { checkCertificates } from "@raftarium/server/net/tls-certificates";
import { printLine } from "@raftarium/system";
import { EXIT_USAGE, shellQuote } from "@raftarium/system/command-line";
import { suggestCommand } from "@raftarium/system/suggestion";
import { createOperator } from "./operator.ts";
import type { NodeOptions } from "./options.ts";

/** Loads and validates the files, and logs their warnings. */
export function loadFounderFiles(files: readonly string[]): FounderFile[] {
  return files.map((file) => {
    const { config, warnings } = checkCertificates(loadConfig(file));
    rejectCopiedFile(file, config);
    for (const warning of warnings) createLog(config.log.level, config.id).warn(warning);
    return { file, config };
  });
}

/** Implements `--bootstrap FILE...`, and returns the report to print. */
export async function bootstrapFiles(files: readonly string[]): Promise<string> {
  const nodes = loadFounderFiles(files);
  requireOneCluster(nodes);
  return bootstrapAll(nodes.map(({ config }) => config));
}

/** Restores the first node, and those of the other files in `--config`. Returns the report to print. */
export async function restoreFiles(
  first: FounderFile,
  args: NodeOptions,
  log: Log,
): Promise<string> {
  // Without a backup among the arguments, the last file of `--config` has been taken for it.
  if (tryToLoad(args.restore!) !== null) {
    refuseCommand(
      `cannot restore: expected a backup, found the configuration file ${args.restore}; name the backup before --config`,
    );
  }
  const nodes = [first, ...loadFounderFiles(args.configFiles.slice(1))];
  requireOneCluster(nodes);
  refuseSkippedNodes(nodes, args);
  const options: RestoreOptions = {
    bump: args.revisionBump,
    keepsRevisions: args.unsafeKeepRevisions,
    operator: createOperator(args.acceptDataLoss),
  };
  try {
    return await restoreAll(nodes, args.restore!, log, options);
  } catch (error) {
    if (!(error instanceof MissingBumpError)) throw error;
    const remote = first.config.peers.filter(({ id }) => !hasNode(nodes, id));
    const commands = [args.configFiles, ...remote.map(({ id }) => [guessFile(first, id)])].map(
      (files) => formatRestoreCommand(files, { ...args, revisionBump: error.bump }),
    );
    return refuseCommand(
      `${error.message}\nRun each node's command on its host, within a day, and use no number that another host prints. A later restore needs a new number.\n${commands.join("\n")}`,
    );
  }
}

/** Refuses to omit a founder on this host, which could otherwise serve an empty store. */
function refuseSkippedNodes(nodes: readonly FounderFile[], args: NodeOptions): void {
  const first = nodes[0]!;
  // The `peers` of a joining node are no founders, and the restore itself refuses such a node.
  if (nodes.some(({ config }) => config.join)) return;
  const local = listLocalFounders(first.config);
  const skipped = local.filter((id) => !hasNode(nodes, id));
  if (skipped.length === 0) return;
  const files = [...args.configFiles, ...skipped.map((id) => guessFile(first, id))];
  refuseCommand(
    `cannot restore: expected the file of every node at a loopback address, got none for node ${skipped.join(", ")}, ` +
      "which could then serve an empty store. If a running cluster has only lost a member, " +
      "replace that member instead (docs/guides/membership.md). To restore the whole cluster, run:\n" +
      formatRestoreCommand(files, args),
  );
}

function hasNode(nodes: readonly FounderFile[], id: number): boolean {
  return nodes.some(({ config }) => config.id === id);
}

function refuseCommand(message: string): never {
  printLine(process.stderr, message);
  throw new CommanderError(EXIT_USAGE, "raftarium.incompleteRestore", message);
}

function formatRestoreCommand(files: readonly string[], args: NodeOptions): string {
  const words = [
    `${nodeCommandName()} --restore`.replace("raftarium node --", "raftarium "),
    shellQuote(args.restore!),
    "--config",
    ...files.map(shellQuote),
    ...(args.acceptDataLoss ? ["--accept-data-loss"] : []),
    ...(args.unsafeKeepRevisions ? ["--unsafe-keep-revisions"] : []),
    ...(args.revisionBump === undefined ? [] : [`--bump-revision ${args.revisionBump}`]),
  ];
  return `  ${words.join(" ")}`;
}

/** Returns the instruction that founds the cluster of the node in `file`. */
export function describeFounding(file: string): string {
  const files = findLocalFounders(file);
  const where = files === null ? "once for each of its nodes" : "once";
  const args = files === null ? ["--config", file, "--bootstrap"] : ["--bootstrap", ...files];
  return `Only if the cluster is new, found it ${where}. ${suggestCommand(nodeCommandName(), args)}`;
}

/** Returns the files of all voters if they run on this host, and their names differ only in the id. */
function findLocalFounders(file: string): readonly string[] | null {
  const own = tryToLoad(file);
  if (own === null) return null;
  const files = listLocalFounders(own.config).flatMap((id) =>
    id === own.config.id ? file : (findFounder(own, id)?.file ?? []),
  );
  return files.length === own.config.peers.length ? files : null;
}

/** Returns the path of another founder's file, or a placeholder. */
function guessFile(own: FounderFile, id: number): string {
  return findFounder(own, id)?.file ?? `NODE${id}.yaml`;
}

/** Returns another founder of the same cluster, if the name of its file differs only in the id. */
function findFounder(own: FounderFile, id: number): FounderFile | null {
  const lastId = new RegExp(`(.*)${own.config.id}`, "s");
  const found = tryToLoad(own.file.replace(lastId, (_, head) => `${head}${id}`));
  if (found?.config.id !== id || found.config.join) return null;
  return listDisagreements(found.config, own).length === 0 ? found : null;
}

function tryToLoad(file: string): FounderFile | null {
  try {
    // A pipe would wait for more input.
    return statSync(file).isFile() ? { file, config: loadConfig(file).config } : null;
  } catch {
    // A guessed file is missing or invalid.
    return null;
  }
}

/** Returns this program's name as the user can type it. */
function nodeCommandName(): string {
  const { npm_lifecycle_event: script, npm_command: npmCommand, PATH = "" } = process.env;
  // Under npx, the program that it fetched is not on the user's PATH.
  if (script === "raft-node")
    return `${/\b_npx\b/.test(PATH) ? "npx --yes pnpm@12" : "pnpm"} ${script}`;
  if (import.meta.url.endsWith(".ts"))
    return `node ${shellQuote(relative(".", join(import.meta.dirname, "main.ts")))}`;
  return npmCommand === "exec" ? "npx raftarium node" : "raftarium node";
}
