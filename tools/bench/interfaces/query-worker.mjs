/**
 * A host program that queries a large state: `query-worker.mjs LIBRARY ADDRESS DIRECTORY`. It prints
 * a JSON array with the longest block of its event loop in each query, in milliseconds of CPU time.
 */
const RECORDS = 100_000;
const RECORDS_PER_COMMAND = 500;
const ROUNDS = 5;

const [library, address, dataDir] = process.argv.slice(2);
const { defineStateMachine, startNode } = await import(library);

const stateMachine = defineStateMachine({
  name: "bench",
  initial: () => ({ users: new Map() }),
  apply(state, firstId) {
    for (let id = firstId; id < firstId + RECORDS_PER_COMMAND; id += 1) {
      const user = { name: `User ${id}`, email: `u${id}@example.org`, visits: 0, tags: ["a", "b"] };
      state.users.set(`user-${id}`, user);
    }
  },
  query: ({ users }) => ({ users }),
});
const peers = [{ id: 1, address }];
const node = await startNode({
  id: 1,
  listen: address,
  peers,
  bootstrap: true,
  dataDir,
  stateMachine,
});
const options = { timeoutMs: 60_000 };
for (let id = 0; id < RECORDS; id += RECORDS_PER_COMMAND) await node.propose(id, options);

function threadCpuMs() {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

async function measureLongestBlock() {
  let lastMs = threadCpuMs();
  let longestMs = 0;
  const tick = () => {
    const nowMs = threadCpuMs();
    longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
  };
  const timer = setInterval(tick, 1);
  const { users } = await node.query(undefined, options);
  tick();
  clearInterval(timer);
  if (users.size !== RECORDS) throw new Error(`expected ${RECORDS} records, got ${users.size}`);
  return longestMs;
}

const blocksMs = [];
for (let round = 0; round < ROUNDS; round += 1) blocksMs.push(await measureLongestBlock());
await node.stop();
process.stdout.write(JSON.stringify(blocksMs));
