/** Runs the command that follows `--`, and streams its output. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { UnreadableInputError } from "./input.ts";

export interface CommandOptions {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** A new file that receives the output. */
  readonly file: string;
  readonly signal: AbortSignal;
  readonly onChunk: (chunk: Buffer) => Promise<void>;
}

const CHUNK_BYTES = 64 * 1024;
const POLL_MS = 50;

/**
 * Runs a command until it ends or `signal` aborts. Returns true if it has failed by itself.
 *
 * The output passes through a file. A full pipe would stall nodes that hold their locks, and would
 * interleave the long lines of several processes.
 *
 * @throws UnreadableInputError if the command cannot be started.
 */
export async function streamCommandOutput(options: CommandOptions): Promise<boolean> {
  const { command, env, file, signal, onChunk } = options;
  const [program = "", ...args] = command;
  const output = await open(file, "ax+");
  // Use a process group, so that `kill` also reaches nodes that a crashed tester left running.
  const detached = process.platform !== "win32";
  const child = spawn(program, args, { env, detached, stdio: ["ignore", output.fd, output.fd] });
  const kill = (): void => {
    try {
      if (child.pid !== undefined) process.kill(detached ? -child.pid : child.pid, "SIGKILL");
    } catch {
      // The command's processes have all exited already.
    }
  };
  child.once("exit", kill);
  try {
    await once(child, "spawn").catch((error: unknown) => {
      const { code, message } = error as NodeJS.ErrnoException;
      const got = code === "ENOENT" ? "no such command" : message;
      throw new UnreadableInputError(
        `cannot run ${program}: expected a command such as 'go test' after --, got ${got}`,
      );
    });
    for (let position = 0; !signal.aborted;) {
      const hasEnded = child.exitCode !== null || child.signalCode !== null;
      const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
      const { bytesRead } = await output.read(buffer, 0, CHUNK_BYTES, position);
      position += bytesRead;
      if (bytesRead > 0) await onChunk(buffer.subarray(0, bytesRead));
      else if (hasEnded) break;
      else await setTimeout(POLL_MS);
    }
    return !signal.aborted && child.exitCode !== 0;
  } finally {
    if (child.exitCode === null && child.signalCode === null) kill();
    await output.close();
  }
}
