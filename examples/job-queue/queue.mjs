/** The state machine of a job queue. A job whose worker disappears is handed out again. */
import { defineStateMachine } from "raftarium/server";

/** A worker has this long to finish a job. */
const LEASE_MS = 30_000;

function applyAt(state, command, nowMs) {
  const { waiting, running } = state;
  switch (command.type) {
    case "add":
      // The client chooses the id, so it can repeat a request whose outcome is unknown.
      if (waiting.has(command.id) || running.has(command.id)) return { added: false };
      waiting.set(command.id, { payload: command.payload, attempt: 0 });
      return { added: true };
    case "take": {
      const expired = running.entries().find(([, job]) => job.dueMs <= nowMs);
      const [id, job] = expired ?? waiting.entries().next().value ?? [];
      if (job === undefined) return null;
      waiting.delete(id);
      running.set(id, { ...job, attempt: job.attempt + 1, dueMs: nowMs + LEASE_MS });
      return { id, ...running.get(id) };
    }
    case "finish":
      if (!running.delete(command.id)) throw new Error(`job ${command.id} is not running`);
      state.finished += 1;
      return { finished: true };
    default:
      throw new Error(`expected the type add, take or finish, got ${command.type}`);
  }
}

/** Version 1 takes the time from the command. It stays for the entries that it has logged. */
const first = defineStateMachine({
  name: "job-queue",
  // A Map keeps its keys in insertion order, so the first job is the oldest.
  initial: () => ({ waiting: new Map(), running: new Map(), finished: 0 }),
  apply: (state, command) => applyAt(state, command, command.nowMs),
  query: ({ waiting, running, finished }) => ({
    waiting: [...waiting.keys()],
    running: [...running.keys()],
    finished,
  }),

  // `raftarium simulate --state-machine` uses these two.
  generateCommand: (random) => ({
    type: random.pick(["add", "take", "finish"]),
    id: `job-${random.integer(1, 9)}`,
    nowMs: Date.UTC(2030, 0) + random.integer(0, 3 * LEASE_MS),
  }),
  invariant: ({ waiting, running }) => running.keys().every((id) => !waiting.has(id)),
});

/** Version 2 takes the time from the context, which is the same on every node and never decreases. */
const second = defineStateMachine({
  ...first,
  version: 2,
  previous: first,
  apply: (state, command, context) => applyAt(state, command, context.timeMs),
});

function scheduleExpiry(context, id, dueMs) {
  context.schedule(String(id), dueMs, { type: "expire", id });
}

/** Version 3 sets a timer for each running job, which returns it to the queue. */
export default defineStateMachine({
  ...second,
  version: 3,
  previous: second,
  migrate(state, context) {
    // A command of version 1 may have lacked its time, in which case the job expires at once.
    for (const [id, { dueMs }] of state.running)
      scheduleExpiry(context, id, Number.isFinite(dueMs) ? dueMs : 0);
    return state;
  },
  apply(state, command, context) {
    const { waiting, running } = state;
    switch (command.type) {
      case "add":
        if (typeof command.id !== "string") throw new Error("expected the id to be a string");
        return second.apply(state, command, context);
      case "take": {
        const [id, job] = waiting.entries().next().value ?? [];
        if (job === undefined) return null;
        const dueMs = context.timeMs + LEASE_MS;
        waiting.delete(id);
        running.set(id, { ...job, attempt: job.attempt + 1, dueMs });
        scheduleExpiry(context, id, dueMs);
        return { id, ...running.get(id) };
      }
      case "expire": {
        const job = running.get(command.id);
        if (running.delete(command.id)) waiting.set(command.id, job);
        return null;
      }
      case "finish":
        context.cancel(String(command.id));
        // A slow worker may still finish a job that has expired.
        if (waiting.get(command.id)?.attempt > 0) {
          running.set(command.id, waiting.get(command.id));
          waiting.delete(command.id);
        }
        return second.apply(state, command, context);
      default:
        throw new Error(`expected the type add, take or finish, got ${command.type}`);
    }
  },
});
