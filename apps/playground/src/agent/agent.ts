/** `raftarium agent`: from its files to running nodes, and to their end. */
import { onLaunchersEnd, outliveOutput, say } from "@raftarium/system";
import { createSupervisor, type NodeSpec, type ProcessView } from "@raftarium/supervisor";
import { CommanderError } from "commander";
import { ConfigError, loadConfig } from "@raftarium/server/config/load";
import { AGENT_VARIABLE } from "@raftarium/server/attach/observer-service";
import { parseAgentOptions, type AgentOptions } from "./options.ts";
import { serve } from "./server.ts";

const EXIT_USAGE = 64;
/** As container/kubernetes.yaml has it: a small computer may read a large directory for a while. */
const START_MS_MAX = 300_000;
/** As in docs/configuration.md, Memory. */
const NODE_FLAGS = ["--max-semi-space-size=16", "--disable-warning=ExperimentalWarning"];

/** @param program of a node. Runs until a signal ends it. */
export async function agent(args: readonly string[], program: string): Promise<void> {
  outliveOutput();
  try {
    await start(parseAgentOptions(args), program);
  } catch (error) {
    if (error instanceof CommanderError) process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE);
    say(process.stderr, (error as Error).message);
    process.exit(error instanceof ConfigError ? EXIT_USAGE : 1);
  }
}

async function start(options: AgentOptions, program: string): Promise<void> {
  const { host, port, tls } = options;
  const specs = options.files.map((file) => specOf(file, program));
  const supervisor = createSupervisor({ onChange: print, startMsMax: START_MS_MAX });
  for (const spec of specs) supervisor.add(spec);
  const served = await serve(supervisor, options);
  // The nodes report to a page where we are.
  process.env[AGENT_VARIABLE] = `${tls === null ? "http" : "https"}:${port}`;

  let ending = false;
  const end = async (): Promise<void> => {
    if (ending) return;
    ending = true;
    const running = supervisor.views().filter(({ pid }) => pid !== 0);
    // They hand leadership over.
    await Promise.allSettled(running.map(({ nodeId }) => supervisor.stop(nodeId)));
    await Promise.all([supervisor.close(), served.close()]);
    process.exit(0);
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => void end());
  onLaunchersEnd(() => void end());

  await Promise.all(specs.map(({ nodeId }) => supervisor.start(nodeId)));
  say(process.stdout, `The agent is ready at ${host}:${port}`);
}

function print({ nodeId, health, pid, cause, lastWords }: ProcessView): void {
  const more = [pid === 0 ? "" : `pid ${pid}`, cause, lastWords].filter((words) => words !== "");
  say(process.stdout, `node ${nodeId}: ${[health, ...more].join(", ")}`);
}

function specOf(file: string, program: string): NodeSpec {
  const { config } = loadConfig(file);
  return {
    nodeId: config.id,
    address: config.listen,
    command: process.execPath,
    // What started us is ours to watch.
    args: [...NODE_FLAGS, program, "--config", file, "--keep-running"],
    logFile: `${config.dataDir}.log`,
  };
}
