/** The table of disturbances on which two releases are compared. No row has an expected outcome. */
import { setTimeout as sleep } from "node:timers/promises";
import { hasExited, readProcStat } from "../../packages/system/src/proc-stat.ts";
import { eventually, type RunningProcess } from "../e2e/processes/spawn.ts";
import { startGoawayProxy } from "./goaway-proxy.ts";

/** An empty directory for one row and one package. */
export interface Sandbox {
  /** The address of a node without keys. */
  readonly endpoint: string;
  /** Runs a shell command in a new session. Its `raftarium` writes its pid to the file `tool`. */
  start(line: string): RunningProcess;
  /** Returns the empty string for a missing file. */
  read(file: string): string;
  write(file: string, text: string): void;
  countKeys(): Promise<number>;
}

type Disturbance = (sandbox: Sandbox) => Promise<string>;

/** A process that is alive after this time counts as running. `client lock` escalates after 10 s. */
const OBSERVATION_MS = 7000;
/** `client lock` looks for new processes once a second. */
const WARM_UP_MS = 1500;
const JOB = `for name in INT TERM HUP QUIT; do trap "echo SIG$name >>signals; exit 3" $name; done
echo $$ >job; while :; do sleep 0.2; done`;

const COMMANDS = [
  "client lock name --ttl 600 -- sh job.sh",
  "client lock name --ttl 600 -- timeout 1h sh job.sh",
  "client lock name --ttl 600 -- setsid --fork --wait sh job.sh",
  "simulate --seeds 100000 --jobs 1 --json",
  "drill --port 0 --json - -- sh job.sh",
];
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGKILL"] as const;

interface ProcessEvent {
  readonly name: string;
  /** Returns the npm script that runs the command. By default, the command runs without npm. */
  readonly script?: (line: string) => string;
  /** @param pid the outermost process, which leads the process group */
  readonly cause: (pid: number, sandbox: Sandbox) => void;
}

const EVENTS: readonly ProcessEvent[] = [
  ...SIGNALS.flatMap((signal): ProcessEvent[] => [
    { name: `${signal} for the tool`, cause: (pid) => process.kill(pid, signal) },
    { name: `${signal} for the group`, cause: (pid) => process.kill(-pid, signal) },
  ]),
  ...["SIGTERM", "SIGKILL"].map((signal): ProcessEvent => ({
    name: `${signal} for npm`,
    script: (line) => line,
    cause: (pid) => process.kill(pid, signal),
  })),
  {
    name: "npm leaves it in the background",
    script: (line) => `nohup ${line} & until [ -e go ]; do sleep 0.1; done`,
    cause: (_pid, sandbox) => sandbox.write("go", ""),
  },
];

async function disturbCommand(
  sandbox: Sandbox,
  command: string,
  { script, cause }: ProcessEvent,
): Promise<string> {
  const line = `raftarium ${command} >report`;
  sandbox.write("job.sh", JOB);
  sandbox.write("package.json", JSON.stringify({ scripts: { start: script?.(line) } }));
  const top = sandbox.start(
    script === undefined ? line : "npm start --silent --no-update-notifier",
  );
  const hasJob = command.includes("job.sh");
  await eventually(`the start of ${command}`, () =>
    hasJob ? sandbox.read("job") !== "" : top.output().includes("seeds"),
  );
  await sleep(WARM_UP_MS);
  cause(top.pid, sandbox);

  const names = hasJob ? ["tool", "job"] : ["tool"];
  const isRunning = (name: string): boolean =>
    !hasExited(readProcStat(Number(sandbox.read(name)))?.state ?? "X");
  const endMs = performance.now() + OBSERVATION_MS;
  while (names.some(isRunning) && performance.now() < endMs) await sleep(100);
  const states = names.map((name) => `the ${name} ${isRunning(name) ? "runs" : "has ended"}`);
  return [
    ...states,
    script === undefined && !isRunning("tool") && `the exit status is ${await top.ended}`,
    ...(sandbox.read("signals").match(/\w+/g) ?? [])
      .slice(0, 1)
      .map((name) => `the job got ${name}`),
    (await sandbox.countKeys()) > 0 && "the lock is held",
    sandbox.read("report") !== "" && "a report was printed",
  ]
    .filter(Boolean)
    .join(", ");
}

async function drainProxy(sandbox: Sandbox, waitMs: number): Promise<string> {
  const proxy = await startGoawayProxy(sandbox.endpoint);
  const queue = [
    "lock name -- sh -c 'until [ -e go ]; do sleep 0.1; done'",
    `--endpoints ${proxy.address} lock name -- echo first`,
    "lock name -- echo second",
  ];
  try {
    for (const [index, args] of queue.entries()) {
      sandbox.start(`raftarium client ${args} >>turns`);
      await eventually("a queued client", async () => (await sandbox.countKeys()) > index);
    }
    proxy.drain();
    await sleep(waitMs);
    sandbox.write("go", "");
    await eventually("an empty queue", async () => (await sandbox.countKeys()) === 0);
    return `the waiters ran in the order ${sandbox.read("turns").replaceAll("\n", ", ")}`;
  } finally {
    proxy.close();
  }
}

export const DISTURBANCES: ReadonlyMap<string, Disturbance> = new Map([
  ...COMMANDS.flatMap((command) =>
    EVENTS.map((event): [string, Disturbance] => [
      `${command}: ${event.name}`,
      (sandbox) => disturbCommand(sandbox, command, event),
    ]),
  ),
  // The first wait spans renewals of the lease, and the second also a keepalive timeout.
  ...[8, 25].map((seconds): [string, Disturbance] => [
    `client lock behind a proxy: the lock is released ${seconds} s after a GOAWAY`,
    (sandbox) => drainProxy(sandbox, seconds * 1000),
  ]),
]);
