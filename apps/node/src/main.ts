/** The entry point of `raftarium node` and `raft-node`: parses the arguments, and runs one Raft node in this process. */
import { CommanderError } from "commander";
import { ignoreOutputErrors, printLine } from "@raftarium/system";
import { EXIT_USAGE } from "@raftarium/system/command-line";
import { MissingBumpError } from "@raftarium/server/commands/restore-start";
import { warningsForEtcdVariables } from "@raftarium/server/config/etcd-settings";
import { describeConfig } from "@raftarium/server/config/report";
import {
  ConfigError,
  loadConfig,
  rejectCopiedFile,
  type NodeConfig,
} from "@raftarium/server/config/load";
import { NotFoundedError } from "@raftarium/server/data-dir/founders";
import { exitOnSignalsDuringStartup } from "@raftarium/server/runtime/shutdown";
import { createLog, type Log } from "@raftarium/server/base/logger";
import { startProcess } from "@raftarium/server/process";
import { loadJwtKeys } from "@raftarium/server/auth/jwt-keys";
import { checkCertificates } from "@raftarium/server/net/tls-certificates";
import { parseNodeOptions, type NodeOptions } from "./options.ts";

/** Returns the exit code, or null if the node has started and keeps running. */
async function main(): Promise<number | null> {
  let file = "";
  try {
    const args = parseNodeOptions(process.argv.slice(2));
    file = args.config;
    if (typeof args.bootstrap === "object") {
      const { bootstrapFiles } = await import("./founding.ts");
      printLine(process.stdout, await bootstrapFiles(args.bootstrap));
      return 0;
    }
    const { autoCompactionMode, autoCompactionRetention } = args;
    const flags = { autoCompactionMode, autoCompactionRetention };
    const pod = args.kubernetes ? await import("@raftarium/server/kubernetes/reconcile") : null;
    // A pod's file has no id, so it is validated as that of a joining node.
    const placeholders = pod && { id: 1, join: true };
    const loaded = checkCertificates(loadConfig(args.config, { ...flags, ...placeholders }));
    if (pod === null) rejectCopiedFile(args.config, loaded.config);
    const warnings = [...loaded.warnings, ...warningsForEtcdVariables(process.env)];
    if (args.check) {
      if (loaded.config.jwt !== undefined) loadJwtKeys(loaded.config.jwt);
      if (args.restore !== undefined) {
        const { checkRestore } = await import("@raftarium/server/commands/restore");
        const { operator } = await import("./operator.ts");
        const founder = { ...loaded.config, ...(pod && { join: false }) };
        printLine(process.stdout, await checkRestore(founder, args.restore, operator));
      }
      printLine(process.stdout, describeConfig(args.config, { ...loaded, warnings }));
      return 0;
    }
    const asFirstPeer = { ...flags, id: loaded.config.peers[0]!.id };
    const { config } = pod === null ? loaded : loadConfig(args.config, asFirstPeer);
    const log = createLog(config.log.level, pod === null ? config.id : undefined);
    for (const warning of warnings) log.warn(warning);
    if (args.recover) {
      const { recover } = await import("@raftarium/server/commands/recover");
      const member = { ...config, ...pod?.storedPodSettings(config) };
      process.stdout.write(
        `${await recover(member, args.config, args.acceptDataLoss ?? false, log)}\n`,
      );
      return 0;
    }
    if (args.bootstrap || args.restore !== undefined) {
      const prepare = (founder: NodeConfig): Promise<string> => prepareFounder(founder, args, log);
      const report = await (pod === null ? prepare(config) : pod.foundOnPod(config, prepare));
      process.stdout.write(`${report}\n`);
      return 0;
    }
    if (args.forceMove)
      log.warn("trusting every address in peers; omit --force-move at the next start");
    const { config: configFile, playground = false, keepRunning = false, previousStarts } = args;
    const podSettings = pod && { ...flags, ...(await pod.resolvePodSettings(config, log)) };
    await startProcess({
      config: podSettings === null ? config : loadConfig(configFile, podSettings).config,
      configFile,
      playground,
      // A playground's node exits when the playground closes its standard input.
      keepRunning: keepRunning || playground,
      forceMove: args.forceMove ?? false,
      knownStartCount: previousStarts,
      log: podSettings === null ? log : createLog(config.log.level, podSettings.id),
      onStarted: pod?.startReconciling,
    });
    return null;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode;
    if (error instanceof NotFoundedError) {
      const { describeFounding } = await import("./founding.ts");
      printLine(process.stderr, `${error.refusal}\n${describeFounding(file)}`);
      return 1;
    }
    // The playground shows the stack to a user whose edit prevents the start.
    if (process.argv.includes("--playground"))
      printLine(process.stderr, (error as Error).stack ?? "");
    printLine(process.stderr, (error as Error).message);
    return error instanceof ConfigError ? EXIT_USAGE : 1;
  }
}

/** Prepares the data directory of a new cluster's node, and returns the report to print. */
async function prepareFounder(config: NodeConfig, args: NodeOptions, log: Log): Promise<string> {
  if (args.restore === undefined) {
    const { bootstrap } = await import("@raftarium/server/commands/bootstrap");
    return bootstrap(config, log);
  }
  const { restore } = await import("@raftarium/server/commands/restore");
  const { operator } = await import("./operator.ts");
  const options = { bump: args.revisionBump, keepsRevisions: args.unsafeKeepRevisions, operator };
  return restore(config, args.config, args.restore, log, options).catch(async (error: unknown) => {
    if (!(error instanceof MissingBumpError)) throw error;
    const { describeRestores } = await import("./founding.ts");
    const commands = describeRestores(args.config, config, args.restore!, error.bump);
    printLine(process.stderr, `${error.message}\n${commands}`);
    throw new CommanderError(EXIT_USAGE, "raftarium.missingBump", error.message);
  });
}

ignoreOutputErrors();
exitOnSignalsDuringStartup();
const exitCode = await main();
if (exitCode !== null) process.exit(exitCode);
