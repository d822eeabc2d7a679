/**
 * Finds the local process at the other end of a TCP connection, with /proc on Linux and with lsof on
 * macOS. Unlike an address or a user agent, the process tells two programs on one host apart, and it
 * is known before a connection has carried a byte.
 */
import { execFile } from "node:child_process";
import { readFileSync, readdirSync, readlinkSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import { setImmediate } from "node:timers/promises";
import { readProcStat } from "@raftarium/system/proc-stat";

export interface ClientProcess {
  readonly pid: number;
  readonly command: string;
  /** The child of the playground that is among the process's ancestors, if there is one. */
  readonly programPid?: number;
}

/** The ports of a connection, by which its client is found. */
export interface ConnectionPorts {
  readonly client: number;
  readonly server: number;
  /**
   * Returns false once the connection has closed. The search then ends early, because it would
   * otherwise try every process.
   */
  readonly isOpen: () => boolean;
}

interface ProcessEntry extends ClientProcess {
  readonly parentPid: number;
  readonly groupPid: number;
}

/** The operating system's tables of connections and processes. */
export interface ProcessTables {
  /** Returns the pid that owns the client's end of each connection, or undefined if it is unknown. */
  owners(connections: readonly ConnectionPorts[]): Promise<(number | undefined)[]>;
  /** Returns a function that describes a process, or returns undefined if it has exited. */
  processes(): Promise<(pid: number) => ProcessEntry | undefined>;
}

const ANCESTORS_MAX = 64;

export class ProcessLookup {
  readonly #tables: ProcessTables | null;
  readonly #playgroundPid: number;
  #waiting: {
    readonly ports: ConnectionPorts;
    readonly done: (found: ClientProcess | null) => void;
  }[] = [];
  #isRunning = false;

  constructor(playgroundPid: number, tables: ProcessTables | null = tablesOfPlatform()) {
    this.#playgroundPid = playgroundPid;
    this.#tables = tables;
  }

  /** Returns null if the process is unknown or is the playground, which runs several clients. */
  find(ports: ConnectionPorts): Promise<ClientProcess | null> {
    const tables = this.#tables;
    if (tables === null) return Promise.resolve(null);
    return new Promise((done) => {
      this.#waiting.push({ ports, done });
      if (!this.#isRunning) void this.#run(tables);
    });
  }

  /** Reading the tables takes milliseconds, so each pass serves all connections that are waiting. */
  async #run(tables: ProcessTables): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0);
      const [pids, describe] = await Promise.all([
        tables.owners(batch.map(({ ports }) => ports)),
        tables.processes(),
      ]);
      batch.forEach(({ done }, at) => done(this.#programOf(pids[at], describe)));
    }
    this.#isRunning = false;
  }

  #programOf(
    pid: number | undefined,
    describe: (pid: number) => ProcessEntry | undefined,
  ): ClientProcess | null {
    const own = pid === undefined || pid === this.#playgroundPid ? undefined : describe(pid);
    if (own === undefined) return null;
    const found = { pid: own.pid, command: own.command };
    // A process whose parent has exited is still in the process group of its program.
    for (let entry of [own, describe(own.groupPid)]) {
      for (let depth = 0; entry !== undefined && depth < ANCESTORS_MAX; depth += 1) {
        if (entry.parentPid === this.#playgroundPid)
          return entry.pid === own.pid ? found : { ...found, programPid: entry.pid };
        entry = describe(entry.parentPid);
      }
    }
    return found;
  }
}

function tablesOfPlatform(): ProcessTables | null {
  if (process.platform === "linux") return new ProcfsTables();
  return process.platform === "darwin" ? LSOF_TABLES : null;
}

/** The time for which a search may block the event loop. */
const SLICE_MS = 2;
const RECENT_PIDS_MAX = 16;
/** The kernel may skip a connection while the table changes, so a miss is retried. */
const TABLE_READS_MAX = 3;

export class ProcfsTables implements ProcessTables {
  /** The pids that most recently owned a connection. They are searched first. */
  #recentPids: number[] = [];

  async owners(connections: readonly ConnectionPorts[]): Promise<(number | undefined)[]> {
    const links = await socketLinksOf(connections);
    const wanted = new Set(links.filter((link) => link !== undefined));
    const owners = new Map<string | undefined, number>();
    const dropClosed = (): void =>
      connections.forEach(({ isOpen }, at) => isOpen() || wanted.delete(links[at] ?? ""));
    let sliceEndMs = performance.now() + SLICE_MS;
    for (const pid of this.#candidates()) {
      dropClosed();
      if (wanted.size === 0) break;
      for (const fd of attempt(() => readdirSync(`/proc/${pid}/fd`))?.toReversed() ?? []) {
        const link = attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? "";
        if (wanted.delete(link)) owners.set(link, pid);
        if (wanted.size === 0) break;
        if (performance.now() < sliceEndMs) continue;
        await setImmediate();
        sliceEndMs = performance.now() + SLICE_MS;
      }
    }
    const recent = new Set([...owners.values(), ...this.#recentPids]);
    this.#recentPids = [...recent].slice(0, RECENT_PIDS_MAX);
    return links.map((link) => owners.get(link));
  }

  /**
   * On a busy host, a search of all processes can outlast the client's timeout, so the likely owners
   * come first: the programs that the playground started, and then the newest processes.
   */
  *#candidates(): Generator<number> {
    yield* this.#recentPids;
    yield* descendantsOf(process.ppid);
    const pids = (attempt(() => readdirSync("/proc")) ?? []).map(Number);
    yield* pids.filter((pid) => pid > 0).toSorted((a, b) => b - a);
  }

  processes(): Promise<(pid: number) => ProcessEntry | undefined> {
    return Promise.resolve((pid) => {
      const stat = readProcStat(pid);
      if (stat === null) return undefined;
      // The name in `stat` is that of the main thread, which some runtimes rename.
      const command = basename(attempt(() => readlinkSync(`/proc/${pid}/exe`)) ?? stat.name);
      return { pid, command, parentPid: stat.parentPid, groupPid: stat.groupPid };
    });
  }
}

/** Yields the processes that descend from the main thread of a process, newest first. */
function* descendantsOf(pid: number): Generator<number> {
  const children = attempt(() => readFileSync(`/proc/${pid}/task/${pid}/children`, "latin1")) ?? "";
  for (const child of (children.match(/\d+/gu) ?? []).map(Number).toReversed()) {
    yield child;
    yield* descendantsOf(child);
  }
}

/** Returns what a file descriptor of each connection's client links to, such as `socket:[123]`. */
async function socketLinksOf(
  connections: readonly ConnectionPorts[],
): Promise<(string | undefined)[]> {
  const keys = connections.map(({ client, server }) => `${client} ${server}`);
  const links = new Map<string, string | undefined>();
  const ownUid = process.getuid?.() ?? 0;
  for (let count = 0; count < TABLE_READS_MAX; count += 1) {
    for (const table of ["tcp", "tcp6"]) {
      const text = await readFile(`/proc/net/${table}`, "latin1").catch(() => "");
      for (const [, client, server, uid, inode] of text.matchAll(TCP_ROW)) {
        const key = `${Number.parseInt(client!, 16)} ${Number.parseInt(server!, 16)}`;
        // The descriptors of another user's process cannot be read, and a closed socket has none.
        const isReadable = inode !== "0" && (ownUid === 0 || Number(uid) === ownUid);
        links.set(key, links.get(key) ?? (isReadable ? `socket:[${inode}]` : undefined));
      }
      const isDone = keys.every((key, at) => links.has(key) || !connections[at]!.isOpen());
      if (isDone) return keys.map((key) => links.get(key));
    }
  }
  return keys.map((key) => links.get(key));
}

/** Matches the local port, remote port, uid and inode of a connection that is not in TIME_WAIT (06). */
const TCP_ROW = /: \w+:(\w{4}) \w+:(\w{4}) (?!06)\w\w \S+ \S+ \S+ +(\d+) +\S+ (\d+)/gu;

/** Returns undefined if a process has exited or is not readable. */
function attempt<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

export const LSOF_TABLES: ProcessTables = {
  async owners(connections) {
    const ports = [...new Set(connections.map(({ server }) => server))].join(",");
    const owners = new Map<string, number>();
    let pid = 0;
    for (const line of await linesOf("lsof", ["-nP", "-w", `-iTCP:${ports}`, "-Fpn"])) {
      if (line.startsWith("p")) pid = Number(line.slice(1));
      const [, client, server] = /^n.*:(\d+)->.*:(\d+)$/u.exec(line) ?? [];
      if (client !== undefined) owners.set(`${client} ${server}`, pid);
    }
    return connections.map(({ client, server }) => owners.get(`${client} ${server}`));
  },
  async processes() {
    const entries = new Map<number, ProcessEntry>();
    for (const line of await linesOf("ps", ["-A", "-o", "pid=,ppid=,pgid=,comm="])) {
      const [, pid, parent, group, path] = /^ *(\d+) +(\d+) +(\d+) (.*)$/u.exec(line) ?? [];
      if (path === undefined) continue;
      const family = { parentPid: Number(parent), groupPid: Number(group) };
      entries.set(Number(pid), { pid: Number(pid), command: basename(path.trim()), ...family });
    }
    return (pid) => entries.get(pid);
  },
};

const COMMAND_MS_MAX = 3000;

/** Returns a command's output. A command that is missing or fails yields what it has printed. */
function linesOf(command: string, args: readonly string[]): Promise<string[]> {
  return new Promise((resolve) => {
    const options = { timeout: COMMAND_MS_MAX, maxBuffer: 16 * 1024 * 1024 };
    execFile(command, args, options, (_error, output) => resolve(output.split("\n")));
  });
}
