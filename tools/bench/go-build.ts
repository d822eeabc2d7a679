/** Builds the Go programs with which the benchmarks generate load or compare. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** Builds the module in `source`, and returns `program`. Rejects with a reason of one line. */
export async function buildGoProgram(source: string, program: string): Promise<string> {
  try {
    const args = ["build", "-buildvcs=false", "-o", program, "."];
    await promisify(execFile)("go", args, { cwd: source });
    return program;
  } catch (error) {
    const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
    const reason = code === "ENOENT" ? "there is no `go` on PATH" : stderr.trim().split("\n")[0];
    throw new Error(reason, { cause: error });
  }
}
