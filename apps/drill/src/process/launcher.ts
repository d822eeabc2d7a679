/** Starts the user's commands so that none of their processes outlives the drill. */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { sleep } from "@raftarium/app-playground/base/clock";
import type { OutputSink } from "./output-log.ts";
import { ProcessTree } from "@raftarium/system/process-tree";
import { startWatchdog } from "@raftarium/system/watchdog";

/** How long a command may take to exit after SIGTERM, before it gets SIGKILL. */
const GRACE_MS = 3_000;
/** How long to wait for killed processes to disappear, and then for the rest of their output. */
const KILL_MS_MAX = 1_000;
const POLL_MS = 50;

export interface JobExit {
  /** The exit code, or null if a signal ended the process. */
  readonly code: number | null;
  /** A description such as "exit code 1" or "SIGSEGV". */
  readonly cause: string;
}

/** One run of a command. */
export interface CommandJob {
  readonly pid: number;
  readonly tree: ProcessTree;
  /** Resolves when the first process exits. Its descendants may still be running. */
  readonly exited: Promise<JobExit>;
  /** Ends all processes with SIGTERM and then SIGKILL, and waits for their output. */
  stop(): Promise<void>;
}

export interface CommandLauncher {
  /** Starts a command. Rejects with the system's error if it cannot be executed. */
  start(argv: readonly string[], env: NodeJS.ProcessEnv, output: OutputSink): Promise<CommandJob>;
  /** Stops all jobs. Later calls to `start` reject. */
  close(): Promise<void>;
}

export function createCommandLauncher(): CommandLauncher {
  const drillId = randomUUID();
  const watchdog = startWatchdog({ marker: drillId });
  const jobs = new Set<CommandJob>();
  const updateWatchdog = (): void =>
    watchdog.update({ marker: drillId, sessionIds: [...jobs].map(({ pid }) => pid) });
  let isClosed = false;

  return {
    async start([command = "", ...args], env, output) {
      if (isClosed) throw new Error(`cannot start ${command}: the drill has ended`);
      const marker = `${drillId}/${randomUUID()}`;
      const child = spawn(command, args, {
        // Start the command in its own session and process group, which Ctrl-C does not reach.
        detached: true,
        env: { ...env, RAFTARIUM_DRILL_ID: marker },
        // Standard input stays open, because some programs exit when it is closed.
        stdio: ["pipe", "pipe", "pipe"],
      });
      const { pid } = child;
      if (pid === undefined) throw (await once(child, "error"))[0];
      output.read(child.stdout, "stdout");
      output.read(child.stderr, "stderr");
      const closed = new Promise((resolve) => child.once("close", resolve));
      const tree = new ProcessTree({ marker, sessionIds: [pid] });

      const stop = async (): Promise<void> => {
        if (tree.terminate()) {
          await waitUntilEmpty(tree, GRACE_MS);
          tree.kill();
          await waitUntilEmpty(tree, KILL_MS_MAX);
        }
        // A process that escaped from the tree could keep the pipes open forever.
        await Promise.race([closed, sleep(KILL_MS_MAX)]);
        for (const pipe of child.stdio) pipe?.destroy();
        jobs.delete(job);
        updateWatchdog();
      };
      let stopped: Promise<void> | undefined;
      const job: CommandJob = {
        pid,
        tree,
        exited: new Promise((resolve) => {
          child.once("exit", (code, signal) => {
            resolve({ code, cause: signal ?? `exit code ${code}` });
          });
        }),
        stop: () => {
          stopped ??= stop();
          return stopped;
        },
      };
      jobs.add(job);
      updateWatchdog();
      return job;
    },
    async close() {
      isClosed = true;
      await Promise.all([...jobs].map((job) => job.stop()));
      watchdog.close();
    },
  };
}

async function waitUntilEmpty(tree: ProcessTree, timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (tree.pids().length > 0 && performance.now() < deadlineMs) await sleep(POLL_MS);
}
