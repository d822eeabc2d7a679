/**
 * A service on the `etcd3` package that registers itself, caches a prefix and submits jobs. The
 * optional argument is the kind of finding whose bug is enabled.
 */
const EventEmitter = require("node:events");
const { setTimeout: sleep } = require("node:timers/promises");
const { Etcd3 } = require("etcd3");

const bug = process.argv[2];
const REQUEST_TIMEOUT_MS = 4000;
const RETRY_DELAY_MS = 500;
const POLL_INTERVAL_MS = 2000;

const log = (line) => process.stdout.write(`${line}\n`);

const client = new Etcd3({
  hosts: process.env.ETCD_ENDPOINTS.split(","),
  defaultCallOptions: ({ isStream }) =>
    isStream ? {} : { deadline: Date.now() + REQUEST_TIMEOUT_MS },
  // By default, the library sends a write again when its outcome is unknown.
  faultHandling: bug === "write-repeated" ? {} : { global: { execute: (send) => send() } },
});

async function repeat(task, delayMs) {
  for (;;) {
    await task().catch((error) => log(`${task.name} failed: ${error.message}`));
    await sleep(delayMs);
  }
}

async function register() {
  const lease = client.lease(10);
  const lost = EventEmitter.once(lease, "lost");
  try {
    await lease.put("services/mail/1").value("10.0.0.4:8080");
    log("registered services/mail/1");
    await (bug === "registration-lost" ? new Promise(() => {}) : lost);
  } finally {
    lease.release();
  }
}

async function read() {
  const { header } = await client.getAll().prefix("config/").exec();
  return Number(header.revision);
}

/** The library resumes the watch after a connection error, and emits `error` after a compaction. */
async function cache() {
  const revision = await read();
  log(`read config/ at revision ${revision}`);
  const watcher = client
    .watch()
    .prefix("config/")
    .startRevision(revision + 1)
    .watcher();
  watcher.on("data", ({ header }) => log(`config/ is at revision ${header.revision}`));
  await EventEmitter.once(watcher, "error");
}

let jobCount = 0;
async function submit() {
  jobCount += 1;
  const key = `jobs/${process.pid}-${jobCount}`;
  await client.if(key, "Create", "==", 0).then(client.put(key).value("send mail")).commit();
}

void repeat(register, RETRY_DELAY_MS);
void repeat(cache, RETRY_DELAY_MS);
void repeat(submit, 1000);
// The library cannot send `hasleader` with a watch, so periodic reads bound its staleness.
if (bug !== "stale-on-isolated-node") void repeat(read, POLL_INTERVAL_MS);
