/** Linux network namespaces: what they need, and processes in them. */
import { execFile, spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";

/** Undefined: real network faults can be made here. Else what is missing, as a sentence. */
export function whatIsMissing(): string | undefined {
  if (process.platform !== "linux") {
    return `real network faults need Linux's network namespaces; this is ${process.platform}`;
  }
  for (const [program, source] of Object.entries(PROGRAMS)) {
    if (spawnSync(program, ["--version"]).error !== undefined) {
      return `real network faults need \`${program}\`: install ${source}`;
    }
  }
  if (process.getuid?.() !== 0) return "real network faults need root: run it with sudo";
  const { status, stderr } = spawnSync("unshare", ["--net", "nft", "list", "ruleset"], {
    encoding: "utf8",
  });
  if (status === 0) return undefined;
  return `real network faults need the right to make network namespaces (CAP_SYS_ADMIN, CAP_NET_ADMIN): ${stderr.trim()}`;
}

/** Each with the package that brings it. */
const PROGRAMS = { ip: "iproute2", nft: "nftables", nsenter: "util-linux", setpriv: "util-linux" };

/**
 * Before a command: it gets no Ctrl-C of the terminal, and ends when the process that started it
 * does, however that dies.
 */
export const OURS = ["setsid", "setpriv", "--pdeathsig", "KILL"] as const;

/** Lasts as long as a process is in it, so nothing is left behind whatever happens to us. */
export interface Namespace {
  /** Of a process in it. */
  readonly pid: number;
  /** Carries out a program in it that ends soon, with this standard input. */
  carryOut(program: string, args: readonly string[], input?: string): Promise<void>;
  /** The command line that starts a program in it. The program keeps the process id. */
  inside(program: string, args: readonly string[]): readonly [string, ...string[]];
  close(): Promise<void>;
}

/** Makes a new namespace, with nothing but its loopback interface. */
export async function openNamespace(): Promise<Namespace> {
  const [program, ...args] = OURS;
  const script = "ip link set lo up && echo ready && exec sleep infinity";
  const keeper = spawn(program, [...args, "unshare", "--net", "sh", "-c", script], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const how = await Promise.race([once(keeper.stdout, "data"), once(keeper, "exit")]);
  if (String(how[0]).trim() !== "ready") {
    throw new Error(`cannot make a network namespace: expected it to be ready, got ${how[0]}`);
  }
  return { ...namespaceOf(keeper.pid as number), close: () => kill(keeper) };
}

/** The one that a process is in. Closing it does nothing. */
export function namespaceOf(pid: number): Namespace {
  const enter = ["nsenter", `--net=/proc/${pid}/ns/net`] as const;
  return {
    pid,
    inside: (program, args) => [...enter, ...OURS, program, ...args],
    carryOut: (program, args, input = "") =>
      new Promise((resolve, reject) => {
        const [first, ...rest] = enter;
        const child = execFile(first, [...rest, program, ...args], (error, _, stderr) => {
          if (error === null) resolve();
          else reject(new Error(`${program} ${args.join(" ")}: ${stderr.trim()}`));
        });
        child.stdin?.end(input);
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
