/**
 * Implements `raftarium agent`, which starts nodes from configuration files and supervises them.
 */
import { onLauncherExit, ignoreOutputErrors, memoryLimitBytes, printLine } from "@raftarium/system";
import { EXIT_USAGE } from "@raftarium/system/command-line";
import { chooseNodeFlags } from "@raftarium/system/node-flags";
import { createSupervisor, type NodeSpec, type ProcessView } from "@raftarium/supervisor";
import { CommanderError } from "commander";
import { bracketHost } from "@raftarium/server/base/address";
import { ConfigError, loadConfig } from "@raftarium/server/config/load";
import { AGENT_VARIABLE } from "@raftarium/protocol/headers";
import { START_MS_MAX, parseAgentOptions, type AgentOptions } from "./options.ts";
import { startAgentServer } from "./server.ts";

/** The pause keeps a node that cannot start from occupying the host. */
const RESTART_DELAY_MS = 5000;

/** Runs the agent until it receives a signal. `program` is the path of the node program. */
export async function agent(args: readonly string[], program: string): Promise<void> {
  ignoreOutputErrors();
  try {
    await start(parseAgentOptions(args), program);
  } catch (error) {
    if (error instanceof CommanderError) process.exit(error.exitCode);
    printLine(process.stderr, (error as Error).message);
    process.exit(error instanceof ConfigError ? EXIT_USAGE : 1);
  }
}

async function start(options: AgentOptions, program: string): Promise<void> {
  const { host, port, tls } = options;
  const nodeCommand = [...chooseNodeFlags(memoryLimitBytes() / options.files.length), program];
  const specs = options.files.map((file) => nodeSpecOf(file, nodeCommand));
  const supervisor = createSupervisor({
    onChange: (view) => printLine(process.stdout, formatHealth(view)),
    startMsMax: START_MS_MAX,
    ...(options.restart === true && { restartDelayMs: RESTART_DELAY_MS }),
  });
  for (const spec of specs) supervisor.add(spec);
  const listener = await startAgentServer(supervisor, options);
  // The nodes inherit this variable and report the agent's scheme and port to `raftarium attach`.
  process.env[AGENT_VARIABLE] = `${tls === null ? "http" : "https"}:${port}`;

  let shuttingDown = false;
  const shutDown = async (): Promise<void> => {
    if (shuttingDown) return;
    shuttingDown = true;
    const running = supervisor.views().filter(({ pid }) => pid !== 0);
    // Stop the nodes gracefully, so that a leader transfers its leadership.
    await Promise.allSettled(running.map(({ nodeId }) => supervisor.stop(nodeId)));
    await Promise.all([supervisor.close(), listener.close()]);
    process.exit(0);
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => void shutDown());
  onLauncherExit(() => void shutDown());

  await Promise.all(specs.map(({ nodeId }) => supervisor.start(nodeId)));
  printLine(process.stdout, `The agent is ready at ${bracketHost(host)}:${port}`);
}

export function formatHealth({ nodeId, health, pid, cause, lastWords }: ProcessView): string {
  // The last log line of a killed node is unrelated to its exit, but would read as the reason.
  const reason = cause === "SIGKILL" ? "" : lastWords;
  const details = [pid === 0 ? "" : `pid ${pid}`, cause, reason].filter((detail) => detail !== "");
  return `node ${nodeId}: ${[health, ...details].join(", ")}`;
}

function nodeSpecOf(file: string, nodeCommand: readonly string[]): NodeSpec {
  const { config } = loadConfig(file);
  return {
    nodeId: config.id,
    address: config.listen,
    command: process.execPath,
    // Pass --keep-running, because the agent already watches for the exit of its parent terminal or
    // runner, and the node must not do so too.
    args: [...nodeCommand, "--config", file, "--keep-running"],
    logFile: `${config.dataDir}.log`,
  };
}
