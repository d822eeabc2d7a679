/** The `raft-node` command: parses the arguments, and runs one Raft node in this process. */
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { ignoreOutputErrors, printLine } from "@raftarium/system";
import { explainEtcdFlags, warningsForEtcdVariables } from "@raftarium/server/config/etcd-settings";
import { describeConfig } from "@raftarium/server/config/report";
import { ConfigError, loadConfig } from "@raftarium/server/config/load";
import { exitOnSignalsDuringStartup } from "@raftarium/server/runtime/shutdown";
import { createLog } from "@raftarium/server/base/logger";
import { startProcess } from "@raftarium/server/process";
import { RESTORE_FLAGS, revisionBumpOf } from "@raftarium/server/commands/restore-flags";
import { checkCertificates } from "@raftarium/server/net/tls-certificates";

const HELP = `raft-node --config FILE: run one Raft node

  --config FILE   the configuration file, in YAML or JSON (docs/configuration.md)
  --check         validate the file and print the effective configuration, without starting the node
  --playground    run under a playground: wait for its settings, apply its faults, exit when stdin closes
  --keep-running  keep running when the terminal closes, or the parent npx, npm or pnpm process exits
  --recover       after a majority of the members is permanently lost, print this node's state and the
                  consequences of continuing with it alone (docs/recovery.md); add --accept-data-loss
                  to perform the recovery
  --restore FILE  initialize a new cluster from a snapshot saved by raft-client or etcdctl; run this once
                  for each node, before starting it (docs/backup.md)
  --bump-revision N --mark-compacted
                  with --restore: add N to the snapshot's revision and compact all earlier ones, so
                  that watchers of the old cluster notice the restore
  --auto-compaction-mode, --auto-compaction-retention
                  as in etcd; these flags override the configuration file (docs/configuration.md)
  --kubernetes    run as a pod of a StatefulSet, and join or leave the cluster as it is scaled; the
                  configuration file then needs no id (docs/attach.md)
  --starts N      the number of earlier starts of this node, used if its data directory is new
  --help          print this help

SIGTERM and SIGINT transfer leadership and shut the node down gracefully.`;

/**
 * The percentage by which V8's old generation may outgrow its live objects before it is collected.
 * V8's default for a heap of this size is 300, which left most of a busy leader's memory filled
 * with garbage.
 */
const HEAP_GROWING_PERCENT = 75;

/** EX_USAGE from sysexits.h: the command line or the configuration is invalid. */
const EXIT_USAGE = 64;

function printError(text: string): void {
  printLine(process.stderr, text);
}

const OPTIONS = {
  config: { type: "string" },
  check: { type: "boolean", default: false },
  playground: { type: "boolean", default: false },
  "keep-running": { type: "boolean", default: false },
  recover: { type: "boolean", default: false },
  "accept-data-loss": { type: "boolean", default: false },
  restore: { type: "string" },
  ...RESTORE_FLAGS,
  "auto-compaction-mode": { type: "string" },
  "auto-compaction-retention": { type: "string" },
  kubernetes: { type: "boolean", default: false },
  starts: { type: "string", default: "0" },
  help: { type: "boolean", default: false },
} as const;

function readArgs(): ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>["values"] {
  const { values } = parseArgs({ options: OPTIONS });
  if (!/^\d{1,15}$/.test(values.starts)) {
    throw new Error(`expected --starts to be a whole number, got ${JSON.stringify(values.starts)}`);
  }
  if (values["accept-data-loss"] && !values.recover) {
    throw new Error("expected --accept-data-loss together with --recover, got it alone");
  }
  revisionBumpOf(values);
  return values;
}

/** Returns the exit code, or null if the node has started and keeps running. */
async function main(): Promise<number | null> {
  let args: ReturnType<typeof readArgs>;
  try {
    args = readArgs();
  } catch (error) {
    const etcdFlags = explainEtcdFlags(process.argv.slice(2), Object.keys(OPTIONS));
    printError(etcdFlags ?? `${(error as Error).message}\n\n${HELP}`);
    return EXIT_USAGE;
  }
  if (args.help) {
    process.stdout.write(`${HELP}\n`);
    return 0;
  }
  if (args.config === undefined) {
    printError(`expected --config FILE, got none\n\n${HELP}`);
    return EXIT_USAGE;
  }
  try {
    const flags = {
      autoCompactionMode: args["auto-compaction-mode"],
      autoCompactionRetention: args["auto-compaction-retention"],
    };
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
      process.stdout.write(`${await recover(config, args["accept-data-loss"], log)}\n`);
      return 0;
    }
    if (args.restore !== undefined) {
      const { restore } = await import("@raftarium/server/commands/restore");
      const report = await restore(config, args.config, args.restore, log, revisionBumpOf(args));
      process.stdout.write(`${report}\n`);
      return 0;
    }
    const { config: configFile, playground, starts } = args;
    const podSettings = pod && { ...flags, ...(await pod.resolvePodSettings(config, log)) };
    await startProcess({
      config: podSettings === null ? config : loadConfig(configFile, podSettings).config,
      configFile,
      playground,
      // A playground's node exits when the playground closes its standard input.
      keepRunning: args["keep-running"] || playground,
      knownStartCount: Number(starts),
      log: podSettings === null ? log : createLog(config.log.level, podSettings.id),
      onStarted: pod?.startReconciling,
    });
    return null;
  } catch (error) {
    printError((error as Error).message);
    return error instanceof ConfigError ? EXIT_USAGE : 1;
  }
}

ignoreOutputErrors();
exitOnSignalsDuringStartup();
setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
const exitCode = await main();
if (exitCode !== null) process.exit(exitCode);
