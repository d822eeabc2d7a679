/** Founds several local nodes with one command, and prints that command when a node refuses to start. */
import { join, relative } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isLoopback, splitAddress } from "@raftarium/server/base/address";
import { createLog } from "@raftarium/server/base/logger";
import { bootstrapAll } from "@raftarium/server/commands/bootstrap";
import { loadConfig, rejectCopiedFile, type NodeConfig } from "@raftarium/server/config/load";
import { checkCertificates } from "@raftarium/server/net/tls-certificates";
import { shellQuote } from "@raftarium/system/command-line";
import { suggestCommand } from "@raftarium/system/suggestion";

/** Implements `--bootstrap FILE...`, and returns the report to print. */
export function bootstrapFiles(files: readonly string[]): Promise<string> {
  const configs = files.map((file) => {
    const { config, warnings } = checkCertificates(loadConfig(file));
    rejectCopiedFile(file, config);
    for (const warning of warnings) createLog(config.log.level, config.id).warn(warning);
    return config;
  });
  return bootstrapAll(configs);
}

/** Returns the instruction that founds the cluster of the node in `file`. */
export function describeFounding(file: string): string {
  const files = findLocalFounders(file);
  const where = files === null ? "once for each of its nodes" : "once";
  const args = files === null ? ["--config", file, "--bootstrap"] : ["--bootstrap", ...files];
  return `Only if the cluster is new, found it ${where}. ${suggestCommand(nodeCommandName(), args)}`;
}

/** Returns the command that restores each node of the cluster in `file`. */
export function describeRestores(
  file: string,
  { id, peers }: NodeConfig,
  backup: string,
  bump: number,
): string {
  const files =
    findLocalFounders(file) ?? peers.map((peer) => (peer.id === id ? file : `NODE${peer.id}.yaml`));
  const program = `${nodeCommandName()} --restore`.replace("raftarium node --", "raftarium ");
  const commands = files.map(
    (each) =>
      `  ${program} ${shellQuote(backup)} --config ${shellQuote(each)} --bump-revision ${bump}`,
  );
  return `Run each node's command on its host, within a day. A later restore needs a new number.\n${commands.join("\n")}`;
}

/** Returns the files of all voters if they run on this host, and their names differ only in the id. */
function findLocalFounders(file: string): readonly string[] | null {
  try {
    const { config } = loadConfig(file);
    if (!config.peers.every(({ address }) => isLoopback(splitAddress(address).host))) return null;
    const lastId = new RegExp(`(.*)${config.id}`, "s");
    const files = config.peers.map(({ id }) => file.replace(lastId, (_, head) => `${head}${id}`));
    const isVoter = (other: NodeConfig, at: number): boolean =>
      other.id === config.peers[at]!.id &&
      !other.join &&
      other.cluster === config.cluster &&
      isDeepStrictEqual(other.peers, config.peers);
    return files.every((each, at) => isVoter(loadConfig(each).config, at)) ? files : null;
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
