/**
 * The program that the rolling-upgrade test runs on each host: `upgraded-program.ts CHECKOUT ID PORT`. It
 * embeds the key-value store and a custom state machine, with the library of the given checkout.
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Library from "../../apps/raftarium/libraries/server.ts";
import { Checkout } from "../../tools/release/checkout.ts";

const [root, idText, portText] = process.argv.slice(2);
const id = Number(idText);
const library = await new Checkout(root!).load<typeof Library>(
  "apps/raftarium/libraries/server.ts",
);

const log = (fields: object, text: string) =>
  process.stdout.write(`${JSON.stringify(fields)} ${text}\n`);

function optionsOf(cluster: string, offset: number) {
  const addressOf = (each: number): string => `127.0.0.1:${Number(portText) + offset + each}`;
  const peers = [1, 2, 3].map((each) => ({ id: each, address: addressOf(each) }));
  // A restarted node often needs a snapshot that another release has written.
  const limits = { snapshotEntries: 60, trailingEntries: 20 };
  const logger = { info: log, warn: log, error: log };
  const dataDir = `${cluster}-${id}`;
  return { cluster, id, listen: addressOf(id), peers, bootstrap: true, dataDir, limits, logger };
}

type Command =
  | string
  | { readonly type: "enqueue"; readonly keys: readonly string[] }
  | { readonly type: "job"; readonly key: string };

const stateMachine = library.defineStateMachine({
  name: "journal",
  initial: (): unknown[][] => [],
  apply(state, command: Command, context: Library.CommandContext<Command>) {
    if (typeof command !== "string" && command.type === "enqueue") {
      for (const key of command.keys) context.enqueue(key, { type: "job", key });
      return 0;
    }
    const key = typeof command === "string" ? command : command.key;
    return state.push([key, context.timeMs, context.random.fraction()]);
  },
});
const store = await library.startNode(optionsOf("store", 0));
const journal = await library.startNode({ ...optionsOf("journal", 3), stateMachine });
const print = (event: string, value: unknown) =>
  process.stdout.write(`${event} ${JSON.stringify(value)}\n`);

// Until a signal releases the handlers, half of the jobs keep failing, and the others keep running.
let isReleased = false;
const released = once(process, "SIGWINCH").then(() => (isReleased = true));
journal.work(
  "job",
  async (_command, job) => {
    const { key, idempotencyKey, signal } = job;
    print("attempted", [key, idempotencyKey]);
    if (key < "8" && !isReleased) job.retryAfter(1000);
    await Promise.race([released, once(signal, "abort")]);
    if (!signal.aborted) print("handled", key);
  },
  { concurrency: 60 },
);

const PATIENT = { timeoutMs: 60_000 };
const listJobs = async () => (await journal.jobs(PATIENT)).map(({ key }) => key);

async function enqueueJobs(): Promise<void> {
  const keys = Array.from({ length: 20 }, () => crypto.randomUUID());
  await journal.propose({ type: "enqueue", keys }, PATIENT);
  print("enqueued", keys);
}

async function completeJobs(): Promise<void> {
  while ((await listJobs()).length > 0) await sleep(50);
  print("completed", journal.status().clusterVersion);
}

let isWriting = true;

/** Writes unique keys, and prints each one that was acknowledged. */
async function writeKeys(event: string, write: (key: string) => Promise<boolean>): Promise<void> {
  // oxlint-disable-next-line no-unmodified-loop-condition -- a signal handler changes it
  while (isWriting) {
    const key = crypto.randomUUID();
    if (await write(key)) print(event, key);
  }
}

/** Returns the JSON gateway's response, or null if the request failed. */
async function post(method: string, request: object): Promise<unknown> {
  const body = JSON.stringify(request);
  const response = await fetch(`http://${store.address}/v3/kv/${method}`, { method: "POST", body });
  const text = await response.text();
  return response.ok ? JSON.parse(text) : null;
}

/** Creates a key with a compare-and-swap, whose comparison would fail if it were applied twice. */
async function create(name: string): Promise<boolean> {
  const key = btoa(name);
  const response = (await post("txn", {
    compare: [{ key, target: "MOD", mod_revision: 0 }],
    success: [{ request_put: { key } }],
    failure: [{ request_range: { key } }],
  })) as { succeeded?: boolean } | null;
  if (response === null) return false;
  if (response.succeeded !== true)
    throw new Error(`expected a new key, found ${JSON.stringify(response)}`);
  return true;
}

const writers = Promise.all([
  writeKeys("proposed", (key) =>
    journal.propose(key).then(
      () => true,
      (error: Library.RaftError) => {
        if (error.code === "timeout" || error.code === "no-leader") return false;
        throw error;
      },
    ),
  ),
  writeKeys("put", async (key) => (await post("put", { key: btoa(key) })) !== null),
  writeKeys("created", create),
]);

/** Runs a task after a signal, once the writes have ended. */
function onSignal(signal: NodeJS.Signals, task: () => unknown): void {
  process.once(signal, () => {
    isWriting = false;
    void writers.then(task);
  });
}

onSignal("SIGTERM", () => Promise.all([store.stop(), journal.stop({ timeoutMs: 0 })]));
onSignal("SIGUSR2", () => print("idle", true));
onSignal("SIGHUP", async () => print("journal", await journal.query(undefined, PATIENT)));
// The writes continue during these tasks.
process.once("SIGALRM", () => void enqueueJobs());
process.once("SIGURG", () => void listJobs().then((keys) => print("pending", keys)));
process.once("SIGWINCH", () => void completeJobs());
