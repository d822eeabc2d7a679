/** A host with its disk and its node: a process that can be killed, paused, and started again. */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { stringify } from "yaml";
import type { Host } from "../../e2e/network/network.ts";

const PORT = 7101;
/** Room for the log, two snapshots and what a node keeps in reserve. */
const DISK_MIB = 64;
/** Small, so that snapshots are taken, and sent to who lags behind, within minutes. */
const LIMITS = { snapshotEntries: 4000, trailingEntries: 1000, segmentBytes: 1024 * 1024 };
/** As `pnpm raft-node` starts one. */
const NODE_FLAGS = ["--max-semi-space-size=16"];
/** Of a node that ended by itself; twice as long each time, until a fault hits it. */
const RESTART_MS = 1000;
const FATAL = 60;

export interface Peer {
  readonly id: number;
  readonly address: string;
}

export interface MachineOptions {
  readonly host: Host;
  /** The bundled raft-node. */
  readonly program: string;
  readonly directory: string;
  readonly founders: readonly Peer[];
  /** Something about it changed: whether it serves, whether it votes. */
  readonly changed: () => void;
  /** It ended although nobody ended it. It is started again. */
  readonly endedByItself: (machine: Machine, why: string) => void;
}

export class Machine {
  readonly host: Host;
  readonly address: string;
  readonly logFile: string;
  /** Another one each time that the member was replaced. */
  nodeId: number;
  /** Somebody is at work on it: no other fault may touch the process. */
  taken: "process" | "disk" | null = null;
  readonly #options: MachineOptions;
  readonly #disk: string;
  #config: object;
  #process: ChildProcess | null = null;
  #serves = false;
  #paused = false;
  #full = false;
  /** It has served since its directory was new. */
  #begun = false;
  /** It is a member that votes, and has not lost its directory. */
  #votes = true;
  #restart: NodeJS.Timeout | undefined;
  #restartMs = RESTART_MS;

  constructor(options: MachineOptions) {
    const { host, directory, founders } = options;
    this.#options = options;
    this.host = host;
    this.nodeId = host.id;
    this.address = addressOf(host);
    this.logFile = join(directory, `host-${host.id}.log`);
    this.#disk = join(directory, `disk-${host.id}`);
    this.#config = { peers: founders };
  }

  /** Whether it can take part in a decision, as far as the machine itself goes. */
  get able(): boolean {
    return this.#serves && this.#votes && !this.#paused && !this.#full;
  }

  get running(): boolean {
    return this.#process !== null;
  }

  /** In this process's own mount namespace: it is gone when that ends. */
  async mountDisk(): Promise<void> {
    mkdirSync(this.#disk, { recursive: true });
    const args = ["-t", "tmpfs", "-o", `size=${DISK_MIB}m`, "tmpfs", this.#disk];
    await promisify(execFile)("mount", args);
    writeFileSync(this.logFile, "");
    rmSync(this.#keptData, { recursive: true, force: true });
  }

  /** Of a node that does not run. @param keep whether somebody may want to look at its data */
  async unmountDisk(keep: boolean): Promise<void> {
    const data = join(this.#disk, "data");
    if (keep && existsSync(data)) cpSync(data, this.#keptData, { recursive: true });
    await promisify(execFile)("umount", [this.#disk]);
    rmdirSync(this.#disk);
  }

  start(): void {
    clearTimeout(this.#restart);
    if (this.#process !== null) return;
    const { host, program, directory } = this.#options;
    const config = join(directory, `host-${host.id}.yaml`);
    writeFileSync(
      config,
      stringify({
        cluster: "chaos",
        id: this.nodeId,
        listen: this.address,
        dataDir: join(this.#disk, "data"),
        limits: LIMITS,
        ...this.#config,
      }),
    );
    const log = openSync(this.logFile, "a");
    const args = [...NODE_FLAGS, program, "--config", config];
    const [first, ...rest] = host.namespace.inside(process.execPath, args);
    const child = spawn(first, rest, { stdio: ["ignore", "pipe", log] });
    closeSync(log);
    this.#process = child;
    // The one line that it prints says that it listens.
    child.stdout?.once("data", () => {
      this.#begun = true;
      this.#change(() => (this.#serves = this.#process === child));
    });
    child.once("exit", (code, signal) => {
      if (this.#process !== child) return;
      this.#change(() => this.#forget());
      // Nobody can begin in a new directory on a full disk.
      if (this.#begun || !this.#full) {
        this.#options.endedByItself(this, `${lastWordsIn(this.logFile)} (${signal ?? code})`);
      }
      this.#restart = setTimeout(() => this.start(), this.#restartMs);
      this.#restartMs *= 2;
    });
  }

  async kill(): Promise<void> {
    clearTimeout(this.#restart);
    this.#restartMs = RESTART_MS;
    const child = this.#process;
    this.#change(() => this.#forget());
    if (child === null) return;
    const ended = child.exitCode !== null || child.signalCode !== null || once(child, "exit");
    child.kill("SIGKILL");
    await ended;
  }

  pause(): void {
    this.#process?.kill("SIGSTOP");
    this.#change(() => (this.#paused = this.#process !== null));
  }

  resume(): void {
    this.#process?.kill("SIGCONT");
    this.#change(() => (this.#paused = false));
  }

  /** Takes all the room that is left on its disk. */
  fillDisk(): void {
    this.#change(() => (this.#full = true));
    const file = openSync(this.#filler, "a");
    try {
      for (const bytes of [1024 * 1024, 4096]) {
        const block = Buffer.alloc(bytes);
        while (writeWhole(file, block));
      }
    } finally {
      closeSync(file);
    }
  }

  emptyDisk(): void {
    rmSync(this.#filler, { force: true });
    this.#change(() => (this.#full = false));
  }

  /** Of a node that does not run: all that it ever knew is gone. */
  wipe(): void {
    rmSync(join(this.#disk, "data"), { recursive: true, force: true });
    this.#begun = false;
    this.#change(() => (this.#votes = false));
  }

  /** From now on it is this member, which waits to hear the rest from those. */
  becomes(nodeId: number, peers: readonly Peer[]): void {
    this.nodeId = nodeId;
    this.#config = { peers, join: true };
  }

  promoted(): void {
    this.#change(() => (this.#votes = true));
  }

  get #keptData(): string {
    return join(this.#options.directory, `data-${this.host.id}`);
  }

  get #filler(): string {
    return join(this.#disk, "filler");
  }

  #forget(): void {
    this.#process = null;
    this.#serves = false;
    this.#paused = false;
  }

  #change(act: () => void): void {
    act();
    this.#options.changed();
  }
}

export const addressOf = (host: Host): string => `${host.address}:${PORT}`;

function writeWhole(file: number, block: Buffer): boolean {
  try {
    return writeSync(file, block) === block.length;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOSPC") return false;
    throw error;
  }
}

/** What a node said of its own end, if it did. */
function lastWordsIn(logFile: string): string {
  const lines = readFileSync(logFile, "utf8").trimEnd().split("\n").slice(-50);
  for (const line of lines.toReversed()) {
    try {
      const { level, msg } = JSON.parse(line) as { level: number; msg: string };
      if (level >= FATAL) return msg;
    } catch {
      // Not a line of its log: Node.js's own words, say.
    }
  }
  return lines.at(-1) ?? "without a word";
}
