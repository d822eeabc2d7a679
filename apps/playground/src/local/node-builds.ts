/** Rebuilds the node program after each edit under `pnpm dev`, and tracks what each process runs. */
import { createHash } from "node:crypto";
import { EventEmitter } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ProcessView } from "@raftarium/supervisor";
import { isCoreEdited } from "@raftarium/system";
import { UsageError } from "@raftarium/system/command-line";
import { sourceFiles } from "../web-ui/stale.ts";
import { NODE_SOURCES } from "./bundle.ts";
import { loadCustomMachine } from "./state-machine.ts";

export const CORE = "packages/raft/src";

/** Builds the node program, and returns its path. `otherSources` identifies the sources outside the core. */
type Bundler = (otherSources: string, isRebuild: boolean) => Promise<string>;

/** The modification times of the sources, as texts that can be compared. */
interface ModificationTimes {
  readonly all: string;
  readonly outsideCore: string;
}

interface Build {
  /** A hash of the code, so that undoing an edit restores the version. */
  readonly version: string;
  readonly isCoreEdited: boolean;
}

/** The state that apps/web/src/state/edits.ts receives. */
interface Edits {
  readonly isStaleByPid: Readonly<Record<number, boolean>>;
  readonly staleNodeIds: readonly number[];
  readonly error: string | null;
}

/** Emits "change" when `edits` changes, and "fixed" when the sources compile again. */
export class NodeBuilds extends EventEmitter<{ change: []; fixed: [] }> {
  /** The custom state machine's module and the files that it imports, which a node loads when it starts. */
  readonly machineFiles = new Set<string>();
  readonly #machine: string | undefined;
  readonly #root: string;
  readonly #bundle: Bundler;
  readonly #report: (text: string) => void;
  readonly #byPid = new Map<number, Build>();
  /** The build of each node's latest process. */
  readonly #byNodeId = new Map<number, Build>();
  #first: Build | undefined;
  #latest: Build | undefined;
  /** The hash of the first core that was not edited. */
  #originalCore: string | undefined;
  #modificationTimes = "";
  #error: string | null = null;
  #queue: Promise<void> = Promise.resolve();

  constructor(root: string, bundle: Bundler, report: (text: string) => void, machine?: string) {
    super();
    this.#machine = machine && resolve(machine);
    this.#root = root;
    this.#bundle = bundle;
    this.#report = report;
  }

  /** Builds the node program and returns its path. Rejects if the sources do not compile or load. */
  async build(times = this.#readModificationTimes()): Promise<string> {
    this.#modificationTimes = times.all;
    const core = this.#hashCore();
    const program = await this.#bundle(times.outsideCore, this.#latest !== undefined);
    if (this.#machine !== undefined) {
      this.machineFiles.clear();
      await loadCustomMachine(this.#machine, this.machineFiles.add(this.#machine));
    }
    const version = core + hashFiles([program, ...this.machineFiles]);
    this.#latest = { version, isCoreEdited: core !== this.#originalCore };
    this.#first ??= this.#latest;
    return program;
  }

  /** Updates the node program in place if a source has changed. Reports a compile error. */
  refresh(): Promise<void> {
    this.#queue = this.#queue.then(() => this.#rebuild());
    return this.#queue;
  }

  /** Records the build of a starting process, and returns whether the node has an edited core. */
  track({ nodeId, pid, health }: ProcessView): boolean {
    if (health === "starting" && pid !== 0 && this.#latest !== undefined) {
      this.#byPid.set(pid, this.#latest);
      this.#byNodeId.set(nodeId, this.#latest);
      this.emit("change");
    }
    return this.#byNodeId.get(nodeId)?.isCoreEdited === true;
  }

  edits(): Edits {
    const isStale = ({ version }: Build): boolean =>
      this.#error !== null || version !== this.#latest?.version;
    return {
      isStaleByPid: Object.fromEntries([...this.#byPid].map(([pid, each]) => [pid, isStale(each)])),
      staleNodeIds: [...this.#byNodeId].filter(([, each]) => isStale(each)).map(([id]) => id),
      error: this.#error,
    };
  }

  /** Returns true if a node's latest process has an edit of any of its sources. */
  hasEdit(nodeId: number): boolean {
    const build = this.#byNodeId.get(nodeId);
    return build?.isCoreEdited === true || build?.version !== this.#first?.version;
  }

  /** Returns true if the core on disk is edited, without waiting for its build. */
  isCoreEdited(): boolean {
    const core = this.#hashCore();
    return core !== this.#originalCore;
  }

  #readModificationTimes(): ModificationTimes {
    const files = NODE_SOURCES.flatMap((source) => sourceFiles(join(this.#root, source)));
    const machine = [...this.machineFiles].map(
      (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs,
    );
    const core = join(this.#root, CORE);
    const others = files.filter(({ path }) => !path.startsWith(core));
    return {
      all: [...files.map(({ modifiedMs }) => modifiedMs), ...machine].join(),
      outsideCore: others.map(({ modifiedMs }) => modifiedMs).join(),
    };
  }

  #hashCore(): string {
    const files = sourceFiles(join(this.#root, CORE)).map(({ path }) => path);
    const core = hashFiles(files.filter((path) => path.endsWith(".ts")));
    if (this.#originalCore === undefined && !isCoreEdited(this.#root)) this.#originalCore = core;
    return core;
  }

  async #rebuild(): Promise<void> {
    const [before, errorBefore] = [this.#latest, this.#error];
    try {
      const times = this.#readModificationTimes();
      if (before === undefined || times.all === this.#modificationTimes) return;
      await this.build(times);
      this.#error = null;
      if (errorBefore !== null) this.emit("fixed");
      if (before.version !== this.#latest?.version && this.edits().staleNodeIds.length > 0)
        this.#report("The nodes run older code. Start over in the web UI, or restart them.");
    } catch (error) {
      this.#error = (error as Error).message;
      if (this.#error === errorBefore) return;
      const effect =
        error instanceof UsageError
          ? "no node can start"
          : "nodes start with the last code that compiled";
      this.#report(`${this.#error}\nUntil you fix it, ${effect}.`);
    }
    this.emit("change");
  }
}

function hashFiles(paths: readonly string[]): string {
  const hash = createHash("sha256");
  for (const path of paths.toSorted()) hash.update(readFileSync(path));
  return hash.digest("hex");
}
