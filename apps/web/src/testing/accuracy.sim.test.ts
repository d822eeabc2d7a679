/**
 * Plays simulated clusters as the web UI does, with random faults, and checks its summary, event
 * list, inspector and client results against the true state. ACCURACY_SEEDS runs more seeds.
 */
import type { ClientRequest, ClusterAction } from "@raftarium/faults";
import { clusterSummaryOf, createFeed, spansToText, type FeedLine } from "@raftarium/narration";
import { alignWithLeader, type ClusterView } from "@raftarium/observer";
import {
  SessionDriver,
  GroundTruth,
  createRng,
  type RaftStatus,
} from "@raftarium/simulator/testing";
import { expect, test } from "vitest";
import { REQUEST_DEFAULTS, type ClientResponse } from "../commands/types.ts";
import { formatLateOutcome, formatResponseDetails } from "../panels/client/client-model.ts";
import { nodeSentences } from "../panels/inspector/node-sentences.ts";
import { EVENT_CLAIMS, INSPECTOR_CLAIMS, SUMMARY_CLAIMS, checkSentence } from "./claims.ts";
import type { SentenceChecks, SentRequest, TrueClusterState } from "./claims.ts";

const SEED_COUNT = Number(process.env["ACCURACY_SEEDS"] ?? 18);
const SPEEDS = [1, 0.5, 0.05];
const STEP_COUNT = 60;
/** The cluster time between two checks, in seconds. */
const STEP_SECONDS = 0.06;
/** The number of steps by which a busy node's report may lag. */
const LAG_STEPS = 8;

class Run {
  readonly problems = new Set<string>();
  checkedCount = 0;
  readonly #truth = new GroundTruth();
  readonly #driver = new SessionDriver();
  readonly #feed = createFeed();
  readonly #rng;
  readonly #speed: number;
  readonly #requests: (SentRequest & { request: ClientRequest; response?: ClientResponse })[] = [];
  readonly #history: ReadonlyMap<number, RaftStatus>[] = [];
  readonly #checkedLines = new WeakSet<FeedLine>();
  /** The two sides of the current partition. A node that was added later is on both. */
  #sides: readonly (readonly number[])[] = [];

  constructor(seed: number, nodeCount: number, speed: number) {
    this.#rng = createRng(seed);
    this.#speed = speed;
    const run = { seed, nodeCount, actions: [], sabotage: { createRaft: this.#truth.createRaft } };
    this.#driver.begin(run, "leader", { speed, frozen: false });
  }

  act(action: ClusterAction): void {
    if ("nodeId" in action) this.#truth.facts.add(`${action.nodeId} ${action.kind}`);
    if (action.kind === "heal") this.#sides = [];
    if (action.kind === "partition") this.#sides = action.groups;
    this.#driver.send({ kind: "act", id: 0, action });
  }

  /** Injects or repairs a random fault, or changes the membership or the load. */
  disturb(): void {
    const { nodeIds, leaderId } = this.#driver.session.cluster!;
    const anyId = nodeIds[this.#rng.integer(0, nodeIds.length - 1)]!;
    const nodeId = this.#rng.integer(0, 1) === 0 ? (leaderId ?? anyId) : anyId;
    const side = nodeIds.filter((id) => id === nodeId || this.#rng.integer(0, 3) === 0);
    const others = nodeIds.filter((id) => !side.includes(id));
    const choices: readonly (readonly ClusterAction[])[] = [
      [{ kind: "crash", nodeId }],
      [{ kind: "pause", nodeId }],
      others.length === 0 ? [] : [{ kind: "heal" }, { kind: "partition", groups: [side, others] }],
      nodeIds.flatMap((id) => [
        { kind: "restart", nodeId: id },
        { kind: "resume", nodeId: id },
      ]),
      [{ kind: "heal" }],
      [{ kind: "add-node" }],
      [{ kind: "load", requestsPerSecond: 100 * this.#rng.integer(0, 2) }],
    ];
    for (const action of choices[this.#rng.integer(0, choices.length - 1)]!) this.act(action);
  }

  ask(operation: "put" | "get"): void {
    const { nodeIds } = this.#driver.session.cluster!;
    const nodeId = nodeIds[this.#rng.integer(0, nodeIds.length - 1)]!;
    const id = this.#requests.length + 1;
    const serializable = operation === "get" && this.#rng.integer(0, 1) === 0;
    const fields = { operation, key: "k", value: `v${id}`, nodeId, serializable, timeoutMs: 800 };
    const request = { ...REQUEST_DEFAULTS, ...fields, requestId: `page-${id}` };
    this.#requests.push({
      text: operation === "put" ? `put k = v${id}` : "get k",
      nodeId,
      request,
    });
    this.#driver.send({ kind: "ask", id, request });
  }

  /** Lets time pass, and then checks everything that the web UI would display. */
  step(): void {
    for (const message of this.#driver.wait(STEP_SECONDS / this.#speed).received.splice(0)) {
      if (message.kind === "observations") message.observations.forEach((o) => this.#feed.take(o));
      const sent = message.kind === "answer" ? this.#requests[message.id - 1] : undefined;
      if (sent === undefined || message.kind !== "answer") continue;
      sent.response = { ...(message.answer as unknown as ClientResponse), tookMs: 0 };
    }
    this.#history.push(new Map(this.#truth.statuses));
    const world = this.#world();
    const view = alignWithLeader(this.#driver.view);
    const check = (claims: SentenceChecks, text: string, nodeId: number, where: string): void => {
      const verdict = checkSentence(claims, text.replace(/\.$/, ""), world, nodeId);
      this.#note(verdict === null, `${verdict} in the ${where} (node ${nodeId}): ${text}`);
    };
    for (const sentence of spansToText(clusterSummaryOf(view)).split(". ")) {
      check(SUMMARY_CLAIMS, sentence, 0, "summary");
    }
    for (const node of view.nodes.filter(({ health }) => health === "running")) {
      for (const spans of nodeSentences(view, node)) {
        check(INSPECTOR_CLAIMS, spansToText(spans), node.nodeId, "inspector");
      }
    }
    for (const line of this.#feed.lines().filter((each) => !this.#checkedLines.has(each))) {
      this.#checkedLines.add(line);
      const { nodeIds, words } = line;
      // Skip the node names and the space with which a feed line about nodes begins.
      const text = spansToText(nodeIds.length === 0 ? words : words.slice(2));
      for (const id of nodeIds.length === 0 ? [0] : nodeIds)
        check(EVENT_CLAIMS, text, id, "events");
    }
    this.#checkResults(view);
  }

  #note(isTrue: boolean, problem: string): void {
    this.checkedCount += 1;
    if (!isTrue) this.problems.add(problem);
  }

  #checkResults(view: ClusterView): void {
    const { committedTerms, facts } = this.#truth;
    for (const { request, response } of this.#requests) {
      const seen = view.requests.get(request.requestId);
      if (response === undefined || seen === undefined) continue;
      const tookEffect = committedTerms.get(seen.index ?? 0) === seen.term;
      if (response.outcome !== "ok") {
        const text = formatLateOutcome(seen, view);
        const isOverruled = committedTerms.has(seen.index ?? 0) && !tookEffect;
        const isTrue = text.includes("did not take")
          ? isOverruled
          : !text.includes("did take") || tookEffect;
        this.#note(isTrue, `false result of ${request.requestId}: ${text}`);
        continue;
      }
      const tracked = { ...request, startedMs: 0, sentAtUs: 0, branchId: 0, response };
      const text = formatResponseDetails(tracked, response, seen, view);
      const disks = this.#truth.disksWith(seen.index ?? 0).length;
      const areCountsTrue = [...text.matchAll(/(\d+) of (\d+)/g)].every(
        ([, stored, of]) => Number(stored) * 2 > Number(of) && Number(stored) <= disks,
      );
      const [, leaderId] = /leader (\d+)/.exec(text) ?? [];
      const hasLed =
        leaderId === undefined || [...facts].some((f) => f.startsWith(`${leaderId} is leader`));
      const isWritten = request.operation === "get" || seen.index === null || tookEffect;
      const isReadTrue = seen.stale === undefined || seen.stale.read === response.value;
      const isTrue = areCountsTrue && hasLed && isWritten && isReadTrue;
      this.#note(isTrue, `false result of ${request.requestId}: ${text}`);
    }
  }

  #world(): TrueClusterState {
    const cluster = this.#driver.session.cluster!;
    const { nodeIds } = cluster;
    // Only a running node responds to a read of its store.
    const running = nodeIds.filter(
      (id) => cluster.keys(id, { prefix: "none", after: null }) !== null,
    );
    const [left = [], right = []] = this.#sides;
    const isCut = (a: number, b: number): boolean => left.includes(a) && right.includes(b);
    return {
      truth: this.#truth,
      nodeIds,
      running: running.map((id) => this.#truth.statuses.get(id)!),
      requests: this.#requests,
      recent: this.#history.at(-LAG_STEPS) ?? new Map(),
      areConnected: (a, b) => !isCut(a, b) && !isCut(b, a),
    };
  }
}

const CASES = Array.from({ length: SEED_COUNT }, (_, at) => ({
  seed: at + 1,
  nodeCount: 1 + (at % 9),
  speed: SPEEDS[(at + Math.floor(at / 9)) % SPEEDS.length]!,
}));

test.each(CASES)(
  "every claim is true for seed $seed with $nodeCount nodes at speed $speed",
  ({ seed, nodeCount, speed }) => {
    const run = new Run(seed, nodeCount, speed);
    for (let step = 0; step < STEP_COUNT; step += 1) {
      if (step % 6 === 5) run.disturb();
      if (step % 2 === 0) run.ask(step % 4 === 0 ? "put" : "get");
      run.step();
    }
    expect([...run.problems].slice(0, 5)).toEqual([]);
    expect(run.checkedCount).toBeGreaterThan(2 * STEP_COUNT);
  },
);

test("commits have a quorum after four nodes are added to a cluster at real time", () => {
  const run = new Run(42, 5, 1);
  for (let step = 0; step < 80; step += 1) {
    if (step < 48 && step % 12 === 0) run.act({ kind: "add-node" });
    if (step >= 48 && step % 4 === 0) run.ask("put");
    run.step();
  }
  expect([...run.problems]).toEqual([]);
});
