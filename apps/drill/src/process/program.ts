/** One instance of the program under test, across its restarts. */
import { processClientId } from "@raftarium/observer";
import { UsageError } from "@raftarium/system/command-line";
import { sleep } from "@raftarium/app-playground/base/clock";
import { requireExecutable } from "./environment.ts";
import type { CommandJob, CommandLauncher } from "./launcher.ts";
import type { OutputSink } from "./output-log.ts";

/** The polling interval for a daemon's exit. Only a direct child process reports its own exit. */
const DAEMON_POLL_MS = 250;

export class ProgramProcess {
  readonly #start: () => Promise<CommandJob>;
  readonly #command: string;
  readonly #onRestart: () => void;
  #job: CommandJob | null = null;
  #exit: string | null = null;
  #isStarting = false;

  constructor(
    launcher: CommandLauncher,
    argv: readonly string[],
    env: NodeJS.ProcessEnv,
    output: OutputSink,
    onRestart: () => void = () => {},
  ) {
    this.#onRestart = onRestart;
    this.#command = argv[0] ?? "";
    this.#start = () => launcher.start(argv, env, output);
  }

  exit(): string | null {
    return this.#exit;
  }

  /** @throws UsageError if the command cannot be executed. */
  async restart(): Promise<void> {
    await this.stop();
    if (this.#job !== null) this.#onRestart();
    requireExecutable(this.#command);
    const job = await this.#start().catch((error: NodeJS.ErrnoException) => {
      if (error.code === undefined) throw error;
      const hint = error.code === "ENOENT" ? "; check the interpreter in its first line" : "";
      throw new UsageError(`cannot run '${this.#command}': got ${error.code}${hint}`);
    });
    this.#job = job;
    this.#exit = null;
    this.#isStarting = true;
    void this.#monitor(job);
  }

  /** Ends the startup phase, after which the exit of the first process is the program's exit. */
  markSteady(): void {
    this.#isStarting = false;
  }

  /** Stops all processes of the program, and waits for the rest of their output. */
  async stop(): Promise<void> {
    await this.#job?.stop();
  }

  pause(): void {
    if (this.#exit === null) this.#job?.tree.stop();
  }

  resume(): void {
    if (this.#exit === null) this.#job?.tree.resume();
  }

  cpuMs(): number | null {
    return this.#exit === null ? (this.#job?.tree.cpuMs() ?? null) : null;
  }

  /** Returns the id of the process that was spawned last, or 0 before the first start. */
  pid(): number {
    return this.#job?.pid ?? 0;
  }

  /** Returns the id under which the nodes report the program's current process. */
  clientId(): string {
    return processClientId(this.pid());
  }

  /** Returns the ids of the program's running processes. */
  pids(): readonly number[] {
    return this.#exit === null ? (this.#job?.tree.pids() ?? []) : [];
  }

  async #monitor(job: CommandJob): Promise<void> {
    const { code, cause } = await job.exited;
    // A command that succeeds during startup and leaves processes behind has started a daemon.
    const isDaemon = code === 0 && this.#isStarting && job.tree.pids().length > 0;
    if (isDaemon) while (job.tree.pids().length > 0) await sleep(DAEMON_POLL_MS);
    if (this.#job === job) this.#exit = isDaemon ? "its background processes ended" : cause;
    await job.stop();
  }
}
