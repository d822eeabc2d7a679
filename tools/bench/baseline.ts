/** Runs the nodes of another checkout, such as the previous release, for `--baseline`. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type * as clusterModule from "../../test/e2e/processes/cluster.ts";

const CLUSTER_MODULE = "test/e2e/processes/cluster.ts";

export interface Baseline {
  /** The name of the checkout's directory, which labels its results. */
  readonly name: string;
  readonly directory: string;
  readonly commit: string;
  /** The checkout's own launcher, so that its nodes have their own bundle and V8 flags. */
  readonly startCluster: typeof clusterModule.startCluster;
}

export async function loadBaselines(directories: readonly string[]): Promise<Baseline[]> {
  const names = new Set(["raftarium", "etcd", "connect"]);
  const baselines: Baseline[] = [];
  for (const directory of directories.map((each) => resolve(each))) {
    const missing = [CLUSTER_MODULE, "node_modules"].find(
      (path) => !existsSync(join(directory, path)),
    );
    if (missing !== undefined) {
      throw new Error(
        `--baseline: expected a checkout of Raftarium in ${directory}, but it has no ${missing}. ` +
          "Check out a release there, and run pnpm install.",
      );
    }
    let name = basename(directory);
    for (let count = 2; names.has(name); count += 1) name = `${basename(directory)}-${count}`;
    names.add(name);
    const url = pathToFileURL(join(directory, CLUSTER_MODULE));
    const { startCluster } = (await import(url.href)) as typeof clusterModule;
    baselines.push({ name, directory, commit: commitOf(directory), startCluster });
  }
  return baselines;
}

/** Returns a checkout's abbreviated commit, with `-dirty` if it has uncommitted changes. */
export function commitOf(directory: string): string {
  const args = ["describe", "--always", "--dirty", "--abbrev=8", "--exclude=*"];
  const { status, stdout } = spawnSync("git", args, { cwd: directory, encoding: "utf8" });
  return status === 0 ? stdout.trim() : "unknown";
}
