/**
 * Runs the example Raft under faults:
 *
 *     node run.ts [--runs 20] [--seed 1] [--bug votes-blindly] | raftarium see
 *
 * It proposes commands to every node that considers itself the leader, and crashes or partitions
 * one node at a time, usually one that has just accepted a command. The same seed always gives the
 * same run.
 */
import { parseArgs } from "node:util";
import { LossyNetwork } from "./network.ts";
import { BUGS, type Bug } from "./raft.ts";

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "20" },
    seed: { type: "string", default: "1" },
    bug: { type: "string" },
  },
});
const { bug = null } = values;
if (bug !== null && !Object.hasOwn(BUGS, bug)) {
  const known = Object.entries(BUGS).map(
    ([name, description]) => `  ${name.padEnd(22)} ${description}\n`,
  );
  process.stderr.write(`expected one of these bugs, got '${bug}':\n${known.join("")}`);
  process.exit(64);
}

function runWithFaults(network: LossyNetwork): void {
  const below = (limit: number) => Math.floor(network.random() * limit);
  let command = 0;
  let victim = 0;
  for (let step = 0; step < 15; step += 1) {
    network.advance(100 + below(600));
    let next = below(network.nodes.length);
    for (const [node, raft] of network.nodes.entries()) {
      for (let write = below(10) - 5; write > 0; write -= 1) {
        if (!raft.propose(`x=${command + 1}`)) break;
        command += 1;
        next = node;
      }
    }
    network.advance(Math.max(0, below(60) - 30));
    network.heal(victim);
    victim = next;
    if (below(2) === 0) network.crash(victim);
    else network.cut(victim);
  }
}

/** Returns true if the committed logs of all nodes are prefixes of one another. */
function agree({ nodes }: LossyNetwork): boolean {
  const committed = nodes.map(({ log, commitIndex }) => JSON.stringify(log.slice(0, commitIndex)));
  const longest = committed.toSorted((a, b) => b.length - a.length)[0] ?? "";
  return committed.every((log) => longest.startsWith(log.slice(0, -1)));
}

const print = (event: object): void => void process.stdout.write(`${JSON.stringify(event)}\n`);
const first = Number(values.seed);
for (let seed = first; seed < first + Number(values.runs); seed += 1) {
  const name = `seed ${seed}`;
  print({ raft: "run", name });
  const network = new LossyNetwork(3, seed, bug as Bug | null);
  runWithFaults(network);
  print({ raft: "run", name, outcome: agree(network) ? "passed" : "failed" });
}
