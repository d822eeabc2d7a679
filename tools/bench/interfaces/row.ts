/** The parts that the rows of `pnpm bench --interfaces` share. */
import { execFileSync } from "node:child_process";
import { startCluster, type Member } from "../../../test/e2e/processes/cluster.ts";

export interface RowContext {
  /** An empty directory for the row's files. */
  readonly directory: string;
  /** The programs as they are published, which is `dist` in the package. */
  readonly dist: string;
}

/** A row throws this error if it needs a program that the host lacks. The other rows still run. */
export class MissingProgramError extends Error {}

/** Returns the first line that an installed program prints about its version. */
export function requireProgram(name: string, program: string, versionFlag: string): string {
  try {
    return execFileSync(program, [versionFlag], { encoding: "utf8", stdio: "pipe" }).split(
      "\n",
    )[0]!;
  } catch (cause) {
    throw new MissingProgramError(`${name} is not installed`, { cause });
  }
}

/** Waits for the build of a peer. */
export function requireBuild(name: string, build: Promise<string>): Promise<string> {
  return build.catch((cause: Error) => {
    throw new MissingProgramError(`${name} cannot be built: ${cause.message}`, { cause });
  });
}

/** Measures two subjects in rounds, and reverses their order in every other round. */
export async function alternate<Result>(
  rounds: number,
  ...subjects: readonly [ours: () => Promise<Result>, theirs: () => Promise<Result>]
): Promise<[ours: Result[], theirs: Result[]]> {
  const results: [Result[], Result[]] = [[], []];
  for (let round = 0; round < rounds; round += 1) {
    for (const at of round % 2 === 0 ? [0, 1] : [1, 0]) results[at]!.push(await subjects[at]!());
  }
  return results;
}

/** Starts a cluster of one node, and waits until that node leads. */
export async function startSingleNode(directory: string): Promise<Member & AsyncDisposable> {
  const cluster = await startCluster(1, { log: { level: "warn" } }, directory);
  try {
    return { ...(await cluster.leader()), [Symbol.asyncDispose]: () => cluster.close() };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}
