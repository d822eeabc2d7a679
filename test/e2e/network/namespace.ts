/** Creates Linux network namespaces and runs processes in them. */
import { execFile, spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";

/**
 * Returns a message that names the missing prerequisite for network faults, or undefined if all are
 * met.
 */
export function missingPrerequisite(): string | undefined {
  if (process.platform !== "linux") {
    return `real network faults need Linux network namespaces, but this platform is ${process.platform}`;
  }
  for (const [program, source] of Object.entries(PROGRAMS)) {
    if (spawnSync(program, ["--version"]).error !== undefined) {
      return `real network faults need \`${program}\`: install ${source}`;
    }
  }
  if (!IS_ROOT) return "real network faults need root: run it with sudo";
  const { status, stderr } = spawnSync("unshare", ["--net", "nft", "list", "ruleset"], {
    encoding: "utf8",
  });
  if (status === 0) return undefined;
  return `real network faults need permission to create network namespaces (CAP_SYS_ADMIN, CAP_NET_ADMIN): ${stderr.trim()}`;
}

/**
 * Returns the reason why `openNamespace` cannot work, or undefined if it can. Unlike network faults,
 * a single namespace does not need root.
 */
export function missingNamespace(): string | undefined {
  if (process.platform !== "linux") return "a private network requires Linux";
  const { status, stderr, error } = spawnSync(
    "unshare",
    [...UNSHARE_OPTIONS, "sh", "-c", LOOPBACK_UP],
    {
      encoding: "utf8",
    },
  );
  return status === 0
    ? undefined
    : `cannot create a network namespace: ${error?.message ?? stderr.trim()}`;
}

/** An ordinary user may create a network namespace only inside a user namespace. */
const IS_ROOT = process.getuid?.() === 0;
const UNSHARE_OPTIONS = IS_ROOT ? ["--net"] : ["--net", "--user", "--map-root-user"];
const LOOPBACK_UP = "ip link set lo up";

/** The required programs, each with the package that provides it. */
const PROGRAMS = { ip: "iproute2", nft: "nftables", nsenter: "util-linux", setpriv: "util-linux" };

/**
 * A command prefix that shields the command from the terminal's Ctrl-C and kills it when its parent
 * process exits for any reason.
 */
export const DIE_WITH_PARENT = ["setsid", "setpriv", "--pdeathsig", "KILL"] as const;

/**
 * A network namespace. The kernel removes it when its last process exits, so a crashed test leaks
 * nothing.
 */
export interface Namespace {
  /** The id of a process in the namespace. */
  readonly pid: number;
  /**
   * Runs a short-lived program in the namespace to completion, with `input` as its standard input.
   */
  exec(program: string, args: readonly string[], input?: string): Promise<void>;
  /**
   * Returns the command line that starts a program in the namespace. The wrappers exec the program,
   * so the spawned process id is the program's.
   */
  inside(program: string, args: readonly string[]): readonly [string, ...string[]];
  close(): Promise<void>;
}

/** Creates a network namespace that has only a loopback interface. */
export async function openNamespace(): Promise<Namespace> {
  const [program, ...args] = DIE_WITH_PARENT;
  const script = `${LOOPBACK_UP} && echo ready && exec sleep infinity`;
  const keeper = spawn(program, [...args, "unshare", ...UNSHARE_OPTIONS, "sh", "-c", script], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const firstEvent = await Promise.race([once(keeper.stdout, "data"), once(keeper, "exit")]);
  if (String(firstEvent[0]).trim() !== "ready") {
    throw new Error(`cannot create a network namespace: expected "ready", got ${firstEvent[0]}`);
  }
  return { ...namespaceOf(keeper.pid as number), close: () => kill(keeper) };
}

/** Returns the network namespace of an existing process. Its `close` does nothing. */
export function namespaceOf(pid: number): Namespace {
  const user = IS_ROOT ? [] : [`--user=/proc/${pid}/ns/user`, "--preserve-credentials"];
  const enter = ["nsenter", ...user, `--net=/proc/${pid}/ns/net`] as const;
  return {
    pid,
    inside: (program, args) => [...enter, ...DIE_WITH_PARENT, program, ...args],
    exec: (program, args, input = "") =>
      new Promise((resolve, reject) => {
        const [first, ...rest] = enter;
        const child = execFile(first, [...rest, program, ...args], (error, _, stderr) => {
          if (error === null) resolve();
          else reject(new Error(`${program} ${args.join(" ")}: ${stderr.trim()}`));
        });
        // A command that reads no input may have exited already. Its exit code reports any failure.
        child.stdin?.on("error", () => undefined).end(input);
      }),
    close: async () => {},
  };
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.kill("SIGKILL");
  await ended;
}
