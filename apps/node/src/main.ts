/** raft-node: one process, one Raft node. `pnpm raft-node --config FILE`. */
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { outliveOutput, say } from "@raftarium/system";
import { explainEtcdFlags, warningsForEtcdVariables } from "@raftarium/server/config/etcd-settings";
import { describeConfig } from "@raftarium/server/config/report";
import { ConfigError, loadConfig } from "@raftarium/server/config/load";
import { endOnSignals } from "@raftarium/server/runtime/shutdown";
import { createLog } from "@raftarium/server/base/logger";
import { startProcess } from "@raftarium/server/process";
import { RESTORE_FLAGS, revisionBumpOf } from "@raftarium/server/commands/restore-flags";
import { checkCertificates } from "@raftarium/server/net/tls-certificates";

const HELP = `raft-node --config FILE: one Raft node

  --config FILE   its configuration, YAML or JSON (docs/configuration.md)
  --check         say what the file means, and start nothing
  --playground    obey a playground: wait for its settings, apply link faults, end with its pipe
  --keep-running  go on when the terminal, or npx, npm or pnpm that started it ends
  --recover       a majority of the members is lost for good: say what this one has, and what it would
                  mean to go on with it alone (docs/recovery.md); with --accept-data-loss do it
  --restore FILE  begin a new cluster from a snapshot that raft-client or etcdctl saved; once for each
                  of its nodes, before they start (docs/backup.md)
  --bump-revision N --mark-compacted
                  with --restore: add N to the snapshot's revision and compact all earlier ones, so
                  that watchers of the old cluster notice the restore
  --auto-compaction-mode, --auto-compaction-retention
                  as in etcd; in place of what the file says (docs/configuration.md)
  --kubernetes    it is a pod of a StatefulSet, and a member for as long as that wants it: then its file
                  needs no id (docs/attach.md)
  --starts N      it was started N times before, even if its data directory is new
  --help          this text

SIGTERM and SIGINT hand leadership over and leave cleanly.`;

/**
 * How much the old generation may grow before it is collected, percent of what lives in it. V8's own
 * choice for a heap of our size is 300: of the memory of a leader under load most was then garbage.
 */
const HEAP_GROWING_PERCENT = 75;

/** As in sysexits: the command line or the configuration can't be used. */
const EXIT_USAGE = 64;

function complain(text: string): void {
  say(process.stderr, text);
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

/** Null: the node runs. */
async function main(): Promise<number | null> {
  let args: ReturnType<typeof readArgs>;
  try {
    args = readArgs();
  } catch (error) {
    const etcdFlags = explainEtcdFlags(process.argv.slice(2), Object.keys(OPTIONS));
    complain(etcdFlags ?? `${(error as Error).message}\n\n${HELP}`);
    return EXIT_USAGE;
  }
  if (args.help) {
    process.stdout.write(`${HELP}\n`);
    return 0;
  }
  if (args.config === undefined) {
    complain(`expected --config FILE, got none\n\n${HELP}`);
    return EXIT_USAGE;
  }
  try {
    const flags = {
      autoCompactionMode: args["auto-compaction-mode"],
      autoCompactionRetention: args["auto-compaction-retention"],
    };
    const pod = args.kubernetes ? await import("@raftarium/server/kubernetes/follow") : null;
    const loaded = checkCertificates(loadConfig(args.config, { ...flags, ...pod?.anyMember() }));
    const warnings = [...loaded.warnings, ...warningsForEtcdVariables(process.env)];
    if (args.check) {
      say(process.stdout, describeConfig(args.config, { ...loaded, warnings }));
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
    const settled = pod && { ...flags, ...(await pod.settleIn(config, log)) };
    await startProcess({
      config: settled === null ? config : loadConfig(configFile, settled).config,
      configFile,
      playground,
      // With a playground it ends with that.
      keepRunning: args["keep-running"] || playground,
      startsKnown: Number(starts),
      log: settled === null ? log : createLog(config.log.level, settled.id),
      follow: pod?.follow,
    });
    return null;
  } catch (error) {
    complain((error as Error).message);
    return error instanceof ConfigError ? EXIT_USAGE : 1;
  }
}

outliveOutput();
endOnSignals();
setFlagsFromString(`--heap-growing-percent=${HEAP_GROWING_PERCENT}`);
const exitCode = await main();
if (exitCode !== null) process.exit(exitCode);
