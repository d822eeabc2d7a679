/** The programs of the campaign, their bugs, and how they are built. */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

export interface CampaignProgram {
  readonly name: string;
  /** The arguments that select the correct variant. */
  readonly correct: readonly string[];
  /** Maps the kind of each bug's finding to the arguments that enable the bug. */
  readonly bugs: Readonly<Record<string, readonly string[]>>;
  /** The options of the drill. */
  readonly options?: readonly string[];
  /** Builds the program in a directory that is kept between campaigns. Returns its command. */
  readonly build: (directory: string) => Promise<readonly string[]>;
}

/** The scenario that provokes each kind of finding. */
export const PROVOKING_SCENARIOS: Readonly<Record<string, string>> = {
  "registration-lost": "lease-revoked",
  "watch-not-resumed": "no-quorum",
  "compaction-ignored": "compaction",
  "events-skipped": "write-before-watch",
  "calls-not-resumed": "token-expired",
  "busy-loop": "no-quorum",
  "no-failover": "node-down",
  "stale-on-isolated-node": "isolated-node",
  "stuck-on-frozen-node": "frozen-node",
  "write-without-lock": "lease-revoked",
  "write-repeated": "lost-response",
  "resource-duplicated": "disconnect",
  "resource-leak": "disconnect,cluster-restart",
  "startup-not-retried": "down-at-startup",
  "key-not-restored": "key-deleted",
  exited: "disconnect",
};

const SOURCES = join(import.meta.dirname, "programs");
const TUTORIAL = join(import.meta.dirname, "../../examples/drill/service.mjs");

/** Describes a program whose only argument is the kind of the bug to enable. */
function withSwitch(...kinds: readonly string[]): Pick<CampaignProgram, "correct" | "bugs"> {
  return { correct: [], bugs: Object.fromEntries(kinds.map((kind) => [kind, [kind]])) };
}

/** Copies a program's sources to `directory`, and runs the build commands there. */
async function buildCopy(
  name: string,
  directory: string,
  ...commands: readonly (readonly [string, ...string[]])[]
): Promise<void> {
  mkdirSync(directory, { recursive: true });
  cpSync(join(SOURCES, name), directory, { recursive: true });
  for (const [command, ...args] of commands) {
    await promisify(execFile)(command, args, { cwd: directory });
  }
}

async function buildGo(directory: string): Promise<readonly string[]> {
  await buildCopy("go", directory, ["go", "build", "-buildvcs=false", "-o", "service", "."]);
  return [join(directory, "service")];
}

export const PROGRAMS: readonly CampaignProgram[] = [
  {
    name: "go",
    ...withSwitch(
      "registration-lost",
      "watch-not-resumed",
      "compaction-ignored",
      "events-skipped",
      "busy-loop",
      "stale-on-isolated-node",
      "stuck-on-frozen-node",
      "write-without-lock",
    ),
    build: buildGo,
  },
  {
    name: "go-pair",
    ...withSwitch("write-without-lock"),
    options: ["--instances", "2", "--tls", "--user", "orders:secret"],
    build: buildGo,
  },
  {
    name: "poller",
    ...withSwitch("calls-not-resumed", "busy-loop", "stuck-on-frozen-node"),
    options: ["--user", "visits:secret"],
    build: async () => [process.execPath, join(SOURCES, "poller.ts")],
  },
  {
    name: "python",
    ...withSwitch(
      "watch-not-resumed",
      "compaction-ignored",
      "events-skipped",
      "no-failover",
      "startup-not-retried",
    ),
    build: async () => ["python3", join(SOURCES, "python/service.py")],
  },
  {
    name: "node",
    ...withSwitch("registration-lost", "stale-on-isolated-node", "write-repeated"),
    async build(directory) {
      await buildCopy("node", directory, ["npm", "install", "--ignore-scripts", "--no-audit"]);
      return [process.execPath, join(directory, "service.cjs")];
    },
  },
  {
    name: "java",
    ...withSwitch(
      "watch-not-resumed",
      "compaction-ignored",
      "resource-duplicated",
      "resource-leak",
      "exited",
    ),
    async build(directory) {
      await buildCopy(
        "java",
        directory,
        // The first phase checks the versions of Java and Maven.
        ["mvn", "-q", "-B", "validate", "dependency:copy-dependencies", "-DoutputDirectory=lib"],
        ["javac", "-cp", "lib/*", "Service.java"],
      );
      const classPath = [directory, join(directory, "lib/*")].join(delimiter);
      // These options reduce the JVM's CPU time, so that more drills can run at once.
      return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath, "Service"];
    },
  },
  {
    name: "tutorial",
    correct: ["--fixed"],
    bugs: { "registration-lost": [], "key-not-restored": [] },
    build: async () => [process.execPath, TUTORIAL],
  },
  {
    name: "raftarium-client",
    ...withSwitch(),
    build: async () => [process.execPath, join(SOURCES, "raftarium-client.ts")],
  },
  {
    name: "queue-worker",
    ...withSwitch("registration-lost"),
    build: async () => [process.execPath, join(SOURCES, "queue-worker.ts")],
  },
];
