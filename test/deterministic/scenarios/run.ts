/** Runs a scenario's commands on the real core and records their output. */
import { loggedCommand, encodeOpenSession } from "@raftarium/node";
import type { ConfigurationChange } from "@raftarium/raft";
import { parseScenario, renderBlock } from "./parser.ts";
import { ScenarioCluster } from "./cluster.ts";

/** Runs a scenario and returns its text with the actual output below each command. */
export function runScenario(text: string): string {
  let cluster = new ScenarioCluster({
    nodeCount: 3,
    preVote: false,
    entriesPerAppendMax: 100,
    trailingEntries: 0,
    preferred: 0,
    leaseReads: false,
    inflightAppendsMax: 16,
    uncommittedBytesMax: 1 << 20,
  });
  const rendered: string[] = [];
  for (const block of parseScenario(text)) {
    const [name, ...args] = block.command;
    if (name === "cluster") cluster = createCluster(args);
    else if (name !== undefined) command(cluster, name, args);
    rendered.push(renderBlock(block, cluster.takeOutput()));
  }
  return rendered.join("\n");
}

function createCluster([count, ...args]: readonly string[]): ScenarioCluster {
  const after = (keyword: string, otherwise: number): number => {
    const at = args.indexOf(keyword);
    return at === -1 ? otherwise : parseInteger(args[at + 1]);
  };
  return new ScenarioCluster({
    nodeCount: parseInteger(count),
    // Lease reads require check-quorum, which scenarios enable together with pre-vote.
    preVote: args.includes("pre-vote") || args.includes("lease"),
    leaseReads: args.includes("lease"),
    inflightAppendsMax: after("inflight", 16),
    uncommittedBytesMax: after("uncommitted", 1 << 20),
    entriesPerAppendMax: after("batch", 100),
    trailingEntries: after("trailing", 0),
    preferred: after("prefer", 0),
  });
}

function command(cluster: ScenarioCluster, name: string, args: readonly string[]): void {
  const [first, second] = args;
  switch (name) {
    case "campaign":
      return cluster.input(parseInteger(first), { kind: "campaign" });
    case "propose":
      for (const text of args.slice(1)) cluster.propose(parseInteger(first), text);
      return;
    case "open":
      return cluster.proposeBytes(parseInteger(first), encodeOpenSession());
    case "once": {
      const [session, sequence, text = ""] = args.slice(1);
      const position = {
        session: parseInteger(session),
        sequence: parseInteger(sequence),
        answeredThrough: 0,
      };
      const data = loggedCommand(new TextEncoder().encode(text), position);
      return cluster.proposeBytes(parseInteger(first), data);
    }
    case "read":
      return cluster.read(parseInteger(first));
    case "tick":
      return cluster.tick(
        first === "all" ? cluster.nodeIds : [parseInteger(first)],
        parseInteger(second),
      );
    case "crash":
      for (const nodeId of args) cluster.crash(parseInteger(nodeId));
      return;
    case "restart":
      for (const nodeId of args) cluster.restart(parseInteger(nodeId));
      return;
    case "cut":
      return cut(cluster, args);
    case "heal":
      return cluster.heal();
    case "hold":
      return cluster.hold();
    case "deliver":
      return cluster.deliver(...linkOf(first));
    case "lose":
      return cluster.lose(...linkOf(first));
    case "flow":
      return cluster.flow();
    case "messages":
      return cluster.showMessages(first === "on");
    case "disk":
      return second === "hold"
        ? cluster.holdWrites(parseInteger(first))
        : cluster.finishWrites(parseInteger(first));
    case "snapshot":
      return cluster.snapshot(parseInteger(first));
    case "transfer":
      return cluster.input(parseInteger(first), {
        kind: "transfer-leadership",
        to: parseInteger(second),
      });
    case "node":
      return cluster.addNode(parseInteger(first));
    case "change":
      return cluster.change(parseInteger(first), changeOf(args.slice(1)));
    case "progress":
      return cluster.describeProgress(parseInteger(first));
    case "log":
      return cluster.describe();
    default:
      throw new Error(
        `cannot run ${name}: expected a command of test/deterministic/scenarios/run.ts`,
      );
  }
}

/**
 * Parses a membership change: `add 4`, `promote 4`, `remove 4`, or `replace 1,4,5` with the new
 * voters.
 */
function changeOf([kind, text]: readonly string[]): ConfigurationChange {
  switch (kind) {
    case "add":
      return { kind: "add-learner", nodeId: parseInteger(text), address: "" };
    case "promote":
    case "remove":
      return { kind, nodeId: parseInteger(text) };
    case "replace": {
      const voters = (text ?? "").split(",").map(parseInteger);
      return { kind, voters, learners: [], addresses: {} };
    }
    default:
      throw new Error(`cannot change the members: expected add, promote, remove or replace`);
  }
}

/** Cuts one direction of a link (`cut 1→2`), or partitions the cluster (`cut 1,2 | 3,4,5`). */
function cut(cluster: ScenarioCluster, args: readonly string[]): void {
  const text = args.join("");
  const sides = text.split("|").map((side) => side.split(",").map(Number));
  if (text.includes("→")) {
    const [source, target] = text.split("→");
    cluster.cut(parseInteger(source), parseInteger(target));
    return;
  }
  for (const [at, side] of sides.entries()) {
    for (const source of side) {
      for (const target of sides.flatMap((other, position) => (position === at ? [] : other))) {
        cluster.cut(source, target);
      }
    }
  }
}

/** Parses a link such as `1→2`. A missing argument selects all links. */
function linkOf(text: string | undefined): readonly [source: number | null, target: number | null] {
  if (text === undefined) return [null, null];
  const [source, target] = text.split("→");
  return [parseInteger(source), parseInteger(target)];
}

function parseInteger(text: string | undefined): number {
  const value = Number(text);
  if (text !== undefined && Number.isSafeInteger(value)) return value;
  throw new Error(`expected a whole number, got ${text}`);
}
