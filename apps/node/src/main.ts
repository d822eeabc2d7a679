/** The entry point of `raftarium node` and `raft-node`: parses the arguments, and runs one Raft node in this process. */
import { CommanderError } from "commander";
import { ignoreOutputErrors, printLine } from "@raftarium/system";
import { EXIT_USAGE } from "@raftarium/system/command-line";
import { warningsForEtcdVariables } from "@raftarium/server/config/etcd-settings";
import { describeConfig } from "@raftarium/server/config/report";
import { ConfigError, loadConfig } from "@raftarium/server/config/load";
import { exitOnSignalsDuringStartup } from "@raftarium/server/runtime/shutdown";
import { createLog } from "@raftarium/server/base/logger";
import { startProcess } from "@raftarium/server/process";
import { checkCertificates } from "@raftarium/server/net/tls-certificates";
import { parseNodeOptions } from "./options.ts";

/** Returns the exit code, or null if the node has started and keeps running. */
async function main(): Promise<number | null> {
  try {
    const args = parseNodeOptions(process.argv.slice(2));
    const { autoCompactionMode, autoCompactionRetention } = args;
    const flags = { autoCompactionMode, autoCompactionRetention };
    const pod = args.kubernetes ? await import("@raftarium/server/kubernetes/reconcile") : null;
    const loaded = checkCertificates(
      loadConfig(args.config, { ...flags, ...pod?.placeholderSettings() }),
    );
    const warnings = [...loaded.warnings, ...warningsForEtcdVariables(process.env)];
    if (args.check) {
      printLine(process.stdout, describeConfig(args.config, { ...loaded, warnings }));
      return 0;
    }
    const { config } = loaded;
    const log = createLog(config.log.level, pod === null ? config.id : undefined);
    for (const warning of warnings) log.warn(warning);
    if (args.recover) {
      const { recover } = await import("@raftarium/server/commands/recover");
      process.stdout.write(`${await recover(config, args.acceptDataLoss ?? false, log)}\n`);
      return 0;
    }
    if (args.restore !== undefined) {
      const { restore } = await import("@raftarium/server/commands/restore");
      const report = await restore(config, args.config, args.restore, log, args.revisionBump);
      process.stdout.write(`${report}\n`);
      return 0;
    }
    const { config: configFile, playground = false, keepRunning = false, previousStarts } = args;
    const podSettings = pod && { ...flags, ...(await pod.resolvePodSettings(config, log)) };
    await startProcess({
      config: podSettings === null ? config : loadConfig(configFile, podSettings).config,
      configFile,
      playground,
      // A playground's node exits when the playground closes its standard input.
      keepRunning: keepRunning || playground,
      knownStartCount: previousStarts,
      log: podSettings === null ? log : createLog(config.log.level, podSettings.id),
      onStarted: pod?.startReconciling,
    });
    return null;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode;
    printLine(process.stderr, (error as Error).message);
    return error instanceof ConfigError ? EXIT_USAGE : 1;
  }
}

ignoreOutputErrors();
exitOnSignalsDuringStartup();
const exitCode = await main();
if (exitCode !== null) process.exit(exitCode);
