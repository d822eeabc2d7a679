/** Controls the node process and the disk of one host in a chaos run. */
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
import { chooseNodeFlags } from "@raftarium/system/node-flags";
import type { Host } from "../../test/e2e/network/network.ts";
import { JWT_SECRET, TOKEN_TTL_MS } from "./auth.ts";

const PORT = 7101;
/** The disk size, which fits the WAL, two snapshots and the node's reserved space. */
const DISK_MIB = 64;
/**
 * The nodes' log size limits. They are low so that snapshots are taken and sent to lagging
 * followers within minutes.
 */
const LIMITS = { snapshotEntries: 4000, trailingEntries: 1000, segmentBytes: 1024 * 1024 };
const NODE_FLAGS = chooseNodeFlags();
/**
 * The delay before restarting a node that exited unexpectedly. It doubles after each exit and is
 * reset when a fault kills the node.
 */
const RESTART_DELAY_MS = 1000;
const LOG_LEVEL_FATAL = 60;

export interface Peer {
  readonly id: number;
  readonly address: string;
}

export interface ChaosNodeOptions {
  readonly host: Host;
  /** The path of the bundled raft-node program. */
  readonly program: string;
  readonly directory: string;
  readonly founders: readonly Peer[];
  readonly peerTransport: "direct" | "connect";
  /** Called after any state change that may affect `healthy`. */
  readonly onChange: () => void;
  /** Called when the process exits without having been killed. The node is then restarted. */
  readonly onUnexpectedExit: (node: ChaosNode, reason: string) => void;
}

export class ChaosNode {
  readonly host: Host;
  readonly address: string;
  readonly logFile: string;
  /** The member id, which changes each time the member is replaced. */
  nodeId: number;
  /**
   * The node's resource that an active fault has reserved. While this field is set, no other fault
   * may affect the node's process.
   */
  reserved: "process" | "disk" | null = null;
  readonly #options: ChaosNodeOptions;
  readonly #disk: string;
  #config: object;
  #process: ChildProcess | null = null;
  #serving = false;
  #paused = false;
  #full = false;
  /** True if the node has started serving at least once since its data directory was created. */
  #initialized = false;
  /** True if the node is a voting member and has not lost its data directory. */
  #isVoter = true;
  #restart: NodeJS.Timeout | undefined;
  #restartMs = RESTART_DELAY_MS;

  constructor(options: ChaosNodeOptions) {
    const { host, directory, founders } = options;
    this.#options = options;
    this.host = host;
    this.nodeId = host.id;
    this.address = addressOf(host);
    this.logFile = join(directory, `host-${host.id}.log`);
    this.#disk = join(directory, `disk-${host.id}`);
    this.#config = { peers: founders, bootstrap: true };
  }

  /** True if the node can participate in a quorum, disregarding network faults. */
  get healthy(): boolean {
    return this.#serving && this.#isVoter && !this.#paused && !this.#full;
  }

  get running(): boolean {
    return this.#process !== null;
  }

  /**
   * Mounts a tmpfs as the node's disk. The mount is in this process's mount namespace and
   * disappears with it.
   */
  async mountDisk(): Promise<void> {
    mkdirSync(this.#disk, { recursive: true });
    const args = ["-t", "tmpfs", "-o", `size=${DISK_MIB}m`, "tmpfs", this.#disk];
    await promisify(execFile)("mount", args);
    writeFileSync(this.logFile, "");
    rmSync(this.#keptData, { recursive: true, force: true });
  }

  /**
   * Unmounts the disk. The node must be stopped.
   * @param keep whether to keep a copy of the data directory for inspection
   */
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
    const privKeyFile = join(directory, `host-${host.id}.secret`);
    writeFileSync(privKeyFile, JWT_SECRET);
    writeFileSync(
      config,
      stringify({
        cluster: "chaos",
        id: this.nodeId,
        listen: this.address,
        insecure: true,
        dataDir: join(this.#disk, "data"),
        limits: LIMITS,
        jwt: { signMethod: "HS256", privKeyFile, ttlMs: TOKEN_TTL_MS },
        peerTransport: this.#options.peerTransport,
        ...this.#config,
      }),
    );
    const log = openSync(this.logFile, "a");
    const args = [...NODE_FLAGS, program, "--config", config];
    const [first, ...rest] = host.namespace.inside(process.execPath, args);
    const child = spawn(first, rest, { stdio: ["ignore", "pipe", log] });
    closeSync(log);
    this.#process = child;
    // The node prints a single line on standard output, when it starts listening.
    child.stdout?.once("data", () => {
      this.#initialized = true;
      this.#change(() => (this.#serving = this.#process === child));
    });
    child.once("exit", (code, signal) => {
      if (this.#process !== child) return;
      this.#change(() => this.#clearProcess());
      // A node is expected to exit if it must initialize a new data directory on a full disk.
      if (this.#initialized || !this.#full) {
        this.#options.onUnexpectedExit(this, `${readExitReason(this.logFile)} (${signal ?? code})`);
      }
      this.#restart = setTimeout(() => this.start(), this.#restartMs);
      this.#restartMs *= 2;
    });
  }

  async kill(): Promise<void> {
    clearTimeout(this.#restart);
    this.#restartMs = RESTART_DELAY_MS;
    const child = this.#process;
    this.#change(() => this.#clearProcess());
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

  /** Uses up all free space on the node's disk. */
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

  freeDisk(): void {
    rmSync(this.#filler, { force: true });
    this.#change(() => (this.#full = false));
  }

  /** Deletes the data directory. The node must be stopped. */
  wipe(): void {
    rmSync(join(this.#disk, "data"), { recursive: true, force: true });
    this.#initialized = false;
    this.#change(() => (this.#isVoter = false));
  }

  /**
   * Configures the node to join as member `nodeId` at its next start, and to learn the cluster's
   * state from `peers`.
   */
  joinAs(nodeId: number, peers: readonly Peer[]): void {
    this.nodeId = nodeId;
    this.#config = { peers, join: true };
  }

  markPromoted(): void {
    this.#change(() => (this.#isVoter = true));
  }

  get #keptData(): string {
    return join(this.#options.directory, `data-${this.host.id}`);
  }

  get #filler(): string {
    return join(this.#disk, "filler");
  }

  #clearProcess(): void {
    this.#process = null;
    this.#serving = false;
    this.#paused = false;
  }

  #change(act: () => void): void {
    act();
    this.#options.onChange();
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

/** Returns the node's last fatal log message, or else the last line of its log. */
function readExitReason(logFile: string): string {
  const lines = readFileSync(logFile, "utf8").trimEnd().split("\n").slice(-50);
  for (const line of lines.toReversed()) {
    try {
      const { level, msg } = JSON.parse(line) as { level: number; msg: string };
      if (level >= LOG_LEVEL_FATAL) return msg;
    } catch {
      // The line is not JSON. It may be an error printed by Node.js itself.
    }
  }
  return lines.at(-1) ?? "no output";
}
