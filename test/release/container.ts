/**
 * Builds and runs container/Containerfile without a container engine or a registry. buildah builds
 * the image on a Debian base made by debootstrap. This module then runs it as an engine would:
 * following the image's configuration, as the image's user, in a chroot with its own mount and PID
 * namespaces.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { chownSync, copyFileSync, cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { missingPrerequisite, type Namespace } from "../e2e/network/namespace.ts";
import { packTarball, root } from "../e2e/package/external-project.ts";
import { startChildProcess, type RunningProcess } from "../e2e/processes/spawn.ts";

const DEBIAN = "docker.io/library/debian:trixie-slim";
const NODE = "docker.io/library/node:26-trixie-slim";
const MIRROR = "http://deb.debian.org/debian";

/**
 * Returns a message that names the missing prerequisite for building an image, or undefined if all
 * are met.
 */
export function missingBuildPrerequisite(): string | undefined {
  const programs = ["buildah", "debootstrap"];
  const missing = programs.filter((program) => spawnSync(program, ["--version"]).error);
  if (missing.length > 0) return `building an image needs ${missing.join(" and ")}: install them`;
  return missingPrerequisite();
}

interface Config {
  readonly User: string;
  readonly Env: readonly string[];
  readonly Entrypoint: readonly string[];
  readonly Cmd: readonly string[];
  readonly WorkingDir: string;
  readonly StopSignal: NodeJS.Signals;
  readonly Volumes: Readonly<Record<string, object>>;
  readonly Healthcheck: { readonly Test: readonly string[] };
}

export interface Mount {
  readonly source: string;
  readonly target: string;
}

export class Image {
  readonly config: Config;
  /** The directory from which the image is built. */
  readonly context: string;
  /** Builds the image again. Containers keep using the first build. */
  readonly build: () => void;
  readonly #files: string;

  /** @param directory holds all build output; the caller must remove it */
  constructor(directory: string) {
    const stores = ["--root", join(directory, "images"), "--runroot", join(directory, "run")];
    const buildah = (...args: readonly string[]): string =>
      execFileSync("buildah", [...stores, "--storage-driver", "vfs", ...args], {
        encoding: "utf8",
        maxBuffer: 1 << 26,
      }).trim();
    const debian = buildah("from", "scratch");
    buildah("add", debian, debianIn(directory), "/");
    buildah("commit", debian, DEBIAN);
    const node = buildah("from", "--pull-never", DEBIAN);
    buildah("copy", node, process.execPath, "/usr/local/bin/node");
    buildah("commit", node, NODE);
    const context = join(directory, "context");
    this.context = context;
    cpSync(join(root, "container"), context, {
      recursive: true,
      filter: (path) => !path.endsWith(".tgz"),
    });
    copyFileSync(packTarball(directory), join(context, "raftarium-0.0.0.tgz"));
    const file = join(context, "Containerfile");
    const buildFlags = ["--isolation", "chroot", "--pull-never", "--format", "docker"];
    this.build = () =>
      void buildah("build", ...buildFlags, "--tag", "raftarium", "--file", file, context);
    this.build();
    const inspected = buildah("inspect", "--type", "image", "localhost/raftarium");
    this.config = (JSON.parse(inspected) as { Docker: { config: Config } }).Docker.config;
    this.#files = buildah("mount", buildah("from", "--pull-never", "localhost/raftarium"));
  }

  /** Starts a container in a network namespace. `args` defaults to the image's CMD. */
  start(
    namespace: Namespace,
    args = this.config.Cmd,
    mounts: readonly Mount[] = [],
    environment: Readonly<Record<string, string>> = {},
  ): RunningProcess {
    const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    return this.execute(
      namespace,
      ["env", ...variables, ...this.config.Entrypoint, ...args],
      mounts,
    );
  }

  /** Runs an arbitrary command in the image as PID 1, as a container engine would. */
  execute(
    namespace: Namespace,
    command: readonly string[],
    mounts: readonly Mount[] = [],
  ): RunningProcess {
    const files = this.#files;
    const { User, Env, WorkingDir } = this.config;
    for (const { target } of mounts) {
      const path = join(files, target);
      // A bind mount needs an existing mount point.
      if (!existsSync(path)) writeFileSync(path, "");
    }
    const binds = mounts.map(
      ({ source, target }) => `mount --bind '${source}' '${files}${target}'`,
    );
    const script = [
      "set -e",
      `mount -t proc proc '${files}/proc'`,
      `mount --rbind /dev '${files}/dev'`,
      ...binds,
      `exec chroot --userspec='${User}' '${files}' /usr/bin/env -i "$@"`,
    ].join("\n");
    const inside = ["sh", "-c", 'cd "$0" && exec "$@"', WorkingDir, ...command];
    const unshareArgs = ["--mount", "--pid", "--fork", "--kill-child", "sh", "-c", script, "sh"];
    const [program, ...args] = namespace.inside("unshare", [...unshareArgs, ...Env, ...inside]);
    return startChildProcess(program, args);
  }

  /**
   * Creates a volume with the same owner as the image's volume directory, as a container engine
   * would.
   */
  volume(path: string): Mount {
    const [target = ""] = Object.keys(this.config.Volumes);
    mkdirSync(path, { recursive: true });
    const owner = execFileSync("stat", ["-c", "%u", join(this.#files, target)], {
      encoding: "utf8",
    });
    chownSync(path, Number(owner), Number(owner));
    return { source: path, target };
  }

  /** Sends the image's stop signal to the container's PID 1 and returns the exit code. */
  async stop(container: RunningProcess): Promise<number | string> {
    if (container.child.exitCode !== null) return container.ended;
    const first = execFileSync("pgrep", ["-P", String(container.pid)], { encoding: "utf8" });
    process.kill(Number(first), this.config.StopSignal);
    return container.ended;
  }
}

/** Returns a Debian root file system: the one that `DEBIAN_ROOT` names, or else a new one. */
function debianIn(directory: string): string {
  const existing = process.env["DEBIAN_ROOT"];
  if (existing !== undefined) return existing;
  const path = join(directory, "debian");
  execFileSync("debootstrap", ["--variant=minbase", "trixie", path, MIRROR], { stdio: "ignore" });
  return path;
}
