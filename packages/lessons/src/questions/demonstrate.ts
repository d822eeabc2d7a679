/** Performs a plan on the simulated cluster, and records what the nodes did in each step. */
import { capitalized, formatNodes } from "@raftarium/narration";
import { hasProcess, nodeById, type ClusterNode, type MessageFlight } from "@raftarium/observer";
import { ObservedRun, type RunWithEndTime } from "../challenges/observed-run.ts";
import { CLUSTER_STARTED_US } from "../challenges/read-exercise.ts";
import { ChallengeScript } from "../challenges/script.ts";
import { nodeMark, type StageMark } from "../view/stage-view.ts";
import {
  commonLengthOf,
  latestTermOf,
  quorumOf,
  startsWith,
  type Log,
  type PlanStep,
} from "./logs.ts";
import type { Plan } from "./question.ts";
import { formatComparison } from "./solve.ts";

export interface Frame {
  readonly caption: string;
  readonly nodes: readonly ClusterNode[];
  readonly marks: readonly StageMark[];
}

export interface Demonstration {
  readonly frames: readonly Frame[];
  readonly end: RunWithEndTime;
}

class Demonstrator {
  readonly frames: Frame[] = [];
  readonly run: ObservedRun;
  readonly #script: ChallengeScript;
  readonly #quorum: number;
  #term: number;
  /** The latest candidate, which sends all requests. */
  #senderId = 0;

  constructor({ logs, down = [], appendRange }: Plan) {
    // With one entry in each request, replication can stop at any index.
    const options = {
      seed: 42,
      basicElections: true,
      skipsRegistration: true,
      entriesPerAppendMax: 1,
      actions: [],
    };
    const run = { ...options, nodeCount: logs.length, logs, ...(appendRange && { appendRange }) };
    this.run = new ObservedRun(run);
    this.run.cluster.run(CLUSTER_STARTED_US);
    this.#script = new ChallengeScript(this.run);
    this.#quorum = quorumOf(logs);
    this.#term = latestTermOf(logs);
    for (const nodeId of down) this.#script.crash(nodeId);
    this.#record(`The cluster starts with ${this.#term === 0 ? "empty" : "these"} logs.`, []);
  }

  perform(step: PlanStep): void {
    switch (step.kind) {
      case "campaign":
        return this.#campaign(step.nodeId, step.term ?? this.#term + 1);
      case "write":
        return this.#write(step.length);
      case "replicate":
        return this.#replicate(step.nodeIds, step.length);
      case "append":
        return this.#append();
    }
  }

  #node(nodeId: number): ClusterNode {
    return nodeById(this.run.view, nodeId)!;
  }

  #log(nodeId: number): Log {
    return this.#node(nodeId).entries.map(({ term }) => term);
  }

  #receiverIds(): readonly number[] {
    const running = this.run.view.nodes.filter(hasProcess).map(({ nodeId }) => nodeId);
    return running.filter((nodeId) => nodeId !== this.#senderId);
  }

  #record(caption: string, marks: readonly StageMark[]): void {
    const { nodes } = this.run.view;
    const crashes = nodes.flatMap((node) =>
      hasProcess(node) ? [] : nodeMark(node.nodeId, "", "crashed"),
    );
    this.frames.push({ caption, nodes, marks: [...crashes, ...marks] });
  }

  /** Returns the oldest message of the current term between the sender and another node. */
  #nextMessage(nodeId: number): MessageFlight {
    const found = this.run.messages.find(
      ({ source, target, message }) =>
        message.term === this.#term && [source, target].includes(nodeId),
    );
    if (found === undefined) throw new Error(`expected a message of node ${nodeId}, found none`);
    return found;
  }

  #deliver(nodeId: number): void {
    this.run.act({
      kind: "step",
      step: { what: "deliver", messageId: this.#nextMessage(nodeId).id },
    });
  }

  #campaign(nodeId: number, term: number): void {
    const { cluster } = this.run;
    const restarts = this.#node(nodeId).role === "leader";
    const timeouts = term - this.#term;
    for (const { id } of this.run.messages)
      this.run.act({ kind: "step", step: { what: "drop", messageId: id } });
    if (restarts) {
      this.#script.crash(nodeId).restart(nodeId);
      cluster.run(cluster.nowUs + CLUSTER_STARTED_US);
    }
    [this.#senderId, this.#term] = [nodeId, term];
    const own = this.#log(nodeId);
    for (let count = 0; count < timeouts; count += 1) this.#script.timeOut(nodeId);
    const receiverIds = this.#receiverIds();
    for (const each of receiverIds) this.#deliver(each);
    const voters = receiverIds.filter((each) => this.#node(each).votedFor === nodeId);
    const marks = receiverIds.map((each) => {
      const reason = formatComparison(this.#log(each), own);
      return voters.includes(each)
        ? nodeMark(each, `votes for ${nodeId}`, reason, "yes")
        : nodeMark(each, "denies its vote", reason, "no");
    });
    for (const each of receiverIds) this.#deliver(each);
    const wins = this.#node(nodeId).role === "leader";
    const tally = `${voters.length + 1} of ${cluster.nodeIds.length} votes`;
    const cause = `${restarts ? "restarts, " : ""}times out${timeouts > 1 ? ` ${timeouts} times` : ""}`;
    const result = wins ? `wins with ${tally}, and appends a no-op` : `loses with ${tally}`;
    this.#record(`Node ${nodeId} ${cause} and campaigns in term ${term}. It ${result}.`, [
      ...marks,
      nodeMark(
        nodeId,
        wins ? "elected" : "not elected",
        `has ${voters.length + 1}, needs ${this.#quorum}`,
      ),
    ]);
  }

  #write(length: number): void {
    const nodeId = this.#senderId;
    const before = this.#log(nodeId);
    for (let index = before.length + 1; index <= length; index += 1)
      this.#script.put(String(index), { nodeId });
    this.#record(`Clients write to node ${nodeId}.`, this.#changesOf(nodeId, before));
  }

  #replicate(nodeIds: readonly number[], length: number): void {
    const own = this.#log(this.#senderId);
    const marks = nodeIds.flatMap((nodeId) => {
      const before = this.#log(nodeId);
      while (!startsWith(this.#log(nodeId), own.slice(0, length))) this.#deliver(nodeId);
      return this.#changesOf(nodeId, before);
    });
    const receives = `${capitalized(formatNodes(nodeIds))} receive${nodeIds.length === 1 ? "s" : ""}`;
    const rest = length < own.length ? ` up to index ${length}. The later messages are lost` : "";
    this.#record(`${receives} the log of node ${this.#senderId}${rest}.`, marks);
  }

  #append(): void {
    // The question takes the election as given.
    this.frames.length = 0;
    this.#record(`Node ${this.#senderId} sends the request.`, []);
    const marks = this.#receiverIds().flatMap((nodeId) => {
      const before = this.#log(nodeId);
      const { prevLogIndex: index } = this.#nextMessage(nodeId).message;
      this.#deliver(nodeId);
      if (this.#nextMessage(nodeId).message.success) return this.#changesOf(nodeId, before);
      const found = index > before.length ? "no entry" : `term ${before[index - 1]}`;
      return nodeMark(nodeId, "rejects", `${found} at index ${index}`);
    });
    this.#record("The followers receive the request.", marks);
  }

  #changesOf(nodeId: number, before: Log): readonly StageMark[] {
    const after = this.#log(nodeId);
    const kept = commonLengthOf(before, after);
    if (kept === after.length) return [nodeMark(nodeId, "only accepts", "keeps its log")];
    if (kept === before.length) return [nodeMark(nodeId, "appends", `from index ${kept + 1}`)];
    const cells = before.map((formerTerm, at): StageMark => ({
      kind: "cell",
      nodeId,
      index: at + 1,
      text: "",
      formerTerm,
    }));
    return [nodeMark(nodeId, "overwrites", `from index ${kept + 1}`), ...cells.slice(kept)];
  }
}

export function demonstrate(plan: Plan): Demonstration {
  const demonstrator = new Demonstrator(plan);
  for (const step of plan.steps) demonstrator.perform(step);
  return { frames: demonstrator.frames, end: demonstrator.run.moment };
}
