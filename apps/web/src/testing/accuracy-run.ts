/**
 * Plays simulated clusters as the web UI does, with random faults, and checks its summary, event
 * list, stage, inspector and story against the true state.
 */
import { DEFAULT_TIMING, EXTRA_DELAY_MS, type ClusterAction } from "@raftarium/faults";
import {
  clusterSummaryOf,
  createFeed,
  spansToText,
  Story,
  requestLineOf,
  type RequestLine,
  type StoryLine,
  type FeedLine,
  type FollowedRead,
} from "@raftarium/narration";
import {
  WEB_UI_REQUESTS_KEPT,
  alignWithLeader,
  createFold,
  isDueForResend,
  type ClusterView,
  type Observation,
} from "@raftarium/observer";
import {
  SessionDriver,
  GroundTruth,
  createRng,
  type RaftStatus,
} from "@raftarium/sim-cluster/testing";
import { REQUEST_DEFAULTS, type ClientResponse } from "../commands/types.ts";
import { nodeSentences } from "../panels/inspector/node-sentences.ts";
import { EVENT_CLAIMS, INSPECTOR_CLAIMS, SUMMARY_CLAIMS, checkSentence } from "./claims.ts";
import type { SentenceChecks, SentRequest, TrueClusterState } from "./claims.ts";
import { checkStage } from "./stage-claims.ts";
import { entriesOf, problemsOf } from "./story-claims.ts";

const SPEEDS = [1, 0.5, 0.05];
const STEP_COUNT = 60;
/** The cluster time between two checks, in seconds. */
const STEP_SECONDS = 0.06;
/** The number of steps by which a busy node's report may lag. */
const LAG_STEPS = 8;
/** With the regular requests, this many more fit into the number that a view keeps. */
const CANDIDATE_READS_MAX = WEB_UI_REQUESTS_KEPT - STEP_COUNT / 2;

export class Run {
  readonly problems = new Set<string>();
  checkedCount = 0;
  readonly #truth = new GroundTruth();
  readonly #driver = new SessionDriver();
  readonly #feed = createFeed();
  readonly #story = new Story();
  readonly #observations: Observation[] = [];
  /** Provides the view before each observation, which the driver's fold has already passed. */
  readonly #fold = createFold();
  /** The text of each line of the story when it was last checked. */
  readonly #checkedTexts = new Map<string, string>();
  /** The writes of which the story has said that they do not take effect. */
  readonly #denied = new Set<string>();
  /** The writes of which the story has said that no leader can overwrite them. */
  readonly #promised = new Set<string>();
  readonly #paused = new Set<number>();
  readonly #rng;
  readonly #speed: number;
  readonly #requests: (SentRequest & { isCanceled?: boolean; response?: ClientResponse })[] = [];
  readonly #history: ReadonlyMap<number, RaftStatus>[] = [];
  readonly #values = new Map<number, readonly (string | null)[]>();
  #hasHadLoad = false;
  #candidateReadCount = 0;
  readonly #checkedLines = new WeakSet<FeedLine>();
  /** The two sides of the current partition. A node that was added later is on both. */
  #sides: readonly (readonly number[])[] = [];

  constructor(seed: number, nodeCount: number, speed: number) {
    this.#rng = createRng(seed);
    this.#speed = speed;
    const run = { seed, nodeCount, actions: [], sabotage: { createRaft: this.#truth.createRaft } };
    // The added delay causes split votes, and keeps more writes in flight when a fault strikes.
    this.#driver.begin(
      {
        ...run,
        preVoteTieBreak: seed % 4 < 2,
        ...(seed % 2 === 1 && { extraDelayMs: EXTRA_DELAY_MS }),
      },
      "leader",
      { speed, frozen: false },
    );
    // Two of five runs have the paper's elections, with stale leaders and disruptive candidates.
    if (seed % 5 >= 3)
      this.act({
        kind: "timing",
        timing: { ...DEFAULT_TIMING, preVote: false, checkQuorum: false },
      });
  }

  act(action: ClusterAction): void {
    if ("nodeId" in action) {
      const { facts, statuses } = this.#truth;
      const done = `${action.nodeId} ${action.kind}`;
      facts.add(done).add(`${done} as ${statuses.get(action.nodeId ?? 0)?.role}`);
    }
    if (action.kind === "load") this.#hasHadLoad ||= action.requestsPerSecond > 0;
    if (action.kind === "heal") this.#sides = [];
    if (action.kind === "partition") this.#sides = action.groups;
    if (
      action.kind === "pause" &&
      this.#driver.session.cluster!.keys(action.nodeId, { prefix: "k", after: null }) !== null
    )
      this.#paused.add(action.nodeId);
    if (action.kind === "resume" || action.kind === "crash") this.#paused.delete(action.nodeId);
    this.#driver.send({ kind: "act", id: 0, action });
  }

  /** Sends requests during random faults, and then heals the cluster and checks the final story. */
  play(): this {
    for (let step = 0; step < STEP_COUNT; step += 1) {
      if (step % 6 === 5) this.disturb();
      if (step % 2 === 0) this.ask(step % 4 === 0 ? "put" : "get");
      if (step % 12 === 9) this.#takeSnapshots();
      this.#readAtCandidates();
      this.step();
    }
    this.act({ kind: "heal" });
    this.act({ kind: "load", requestsPerSecond: 0 });
    for (const nodeId of this.#driver.session.cluster!.nodeIds) {
      for (const kind of ["restart", "resume"] as const) this.act({ kind, nodeId });
    }
    for (let step = 0; step < STEP_COUNT / 2; step += 1) this.step();
    this.#checkCompleteness();
    return this;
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

  /** Compacts about half of the logs, so that a node that is behind may need InstallSnapshot. */
  #takeSnapshots(): void {
    for (const nodeId of this.#driver.session.cluster!.nodeIds)
      if (this.#rng.integer(0, 1) === 0) this.act({ kind: "snapshot", nodeId });
  }

  /** Sends a read to each new candidate. The winner must hold it until its no-op is committed. */
  #readAtCandidates(): void {
    for (const { id, role, term } of this.#truth.statuses.values()) {
      const isNew = role === "candidate" && this.#history.at(-2)?.get(id)?.term !== term;
      if (!isNew || this.#candidateReadCount >= CANDIDATE_READS_MAX) continue;
      this.#candidateReadCount += 1;
      this.ask("get", id);
    }
  }

  /** Sends a request to a random node, or a linearizable one to `targetId`. */
  ask(operation: "put" | "get", targetId?: number): void {
    const { nodeIds } = this.#driver.session.cluster!;
    const nodeId = targetId ?? nodeIds[this.#rng.integer(0, nodeIds.length - 1)]!;
    const id = this.#requests.length + 1;
    const serializable =
      operation === "get" && targetId === undefined && this.#rng.integer(0, 1) === 0;
    const isRetried = operation === "put" && id % 3 === 0;
    const fields = { operation, key: "k", value: `v${id}v`, nodeId, serializable, timeoutMs: 800 };
    const request = {
      ...REQUEST_DEFAULTS,
      ...fields,
      ...(isRetried && { once: true, nodeId: null, timeoutMs: 2000 }),
      requestId: `page-${id}`,
    };
    this.#requests.push({
      text: operation === "put" ? `put k = v${id}v` : "get k",
      nodeId,
      isRetried,
      sentCount: this.#truth.sentCount,
      request,
    });
    this.#driver.send({ kind: "ask", id, request });
  }

  /** Lets time pass, and then checks everything that the web UI would display. */
  step(): void {
    for (const message of this.#driver.wait(STEP_SECONDS / this.#speed).received.splice(0)) {
      for (const observation of message.kind === "observations" ? message.observations : []) {
        this.#feed.take(observation);
        this.#story.take(observation, () => this.#fold.glance());
        this.#fold.apply(observation);
        this.#observations.push(observation);
      }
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
    for (const problem of checkStage(view, world, "k", this.#latestRead(view)))
      this.#note(problem === null, `${problem}`);
    this.#checkStory(view, world);
    // Half of the writes without a session are canceled as by the page, and the others are resent.
    const writes = this.#requests.filter(({ request }) => request.operation === "put");
    for (const sent of writes.filter((_, at) => at % 2 === 0)) {
      const { requestId, once } = sent.request;
      if (once || sent.response || !isDueForResend(view.requests.get(requestId))) continue;
      sent.isCanceled = true;
      this.act({ kind: "cancel-request", requestId });
    }
  }

  /** Returns the latest request if it is a get that waits or has succeeded. */
  #latestRead(view: ClusterView): FollowedRead | null {
    const { request: sent, response } = this.#requests.at(-1) ?? {};
    const request = sent?.operation === "get" ? view.requests.get(sent.requestId) : undefined;
    if (request?.outcome === null) return { request, observations: this.#observations };
    return request && response?.outcome === "ok" ? { request, value: response.value } : null;
  }

  #note(isTrue: boolean, problem: string): void {
    this.checkedCount += 1;
    if (!isTrue) this.problems.add(problem);
  }

  #requestLines(view: ClusterView): readonly RequestLine[] {
    return this.#requests.map(
      ({ text, request: { requestId, operation, nodeId }, response, isCanceled }) => {
        const { outcome = null, message = "" } = response ?? {};
        const write = operation === "put";
        return requestLineOf(view, {
          requestId,
          text,
          write,
          nodeId,
          sentAtUs: 0,
          outcome,
          message,
          isCanceled,
        });
      },
    );
  }

  #checkStory(view: ClusterView, world: TrueClusterState): void {
    const requests = this.#requestLines(view);
    const lines: readonly StoryLine[] = [...requests, ...this.#story.linesAt(view)];
    for (const line of lines) {
      const text = JSON.stringify(line);
      // A note is in the present tense, so it must stay true.
      if (this.#checkedTexts.get(line.id) === text && !line.note && !line.caveat) continue;
      this.#checkedTexts.set(line.id, text);
      for (const problem of problemsOf(world, line)) this.#note(false, problem);
    }
    for (const { id, outcome, note } of requests) {
      if (note?.includes("Every node that can win")) this.#promised.add(id);
      if (outcome === "failed" || outcome === "overwritten") this.#denied.add(id);
    }
    for (const { request, response } of this.#requests) {
      const { stale } = view.requests.get(request.requestId) ?? {};
      if (stale === undefined || response?.outcome !== "ok") continue;
      this.#note(stale.read === response.value, `false stale read of ${request.requestId}`);
    }
  }

  /** Checks that the story has every victory, deposed leader and committed write, and denied none. */
  #checkCompleteness(): void {
    const [world, { view }] = [this.#world(), this.#driver];
    for (const line of this.#requestLines(view)) {
      const isCommitted = entriesOf(world, line).committed.length > 0;
      this.#note(isCommitted || !this.#promised.has(line.id), `${line.id} was safe, but is lost`);
      if (line.outcome === "read" && !view.requests.get(line.id)?.serializable)
        this.#note(
          !view.requests.has(line.id) || line.steps.join().includes("A majority confirmed"),
          `${line.id} has no confirmation`,
        );
      if (!isCommitted) continue;
      const isTold = line.outcome === "committed" && !this.#denied.has(line.id);
      this.#note(
        isTold,
        `${line.id} was committed, but is ${line.outcome} or was denied: ${line.note}`,
      );
    }
    const titles = this.#story
      .linesAt(view)
      .map(({ title }) =>
        spansToText(title).replace(
          /nodes? [^:]* started term (\d+), and node (\d+) passed it on$/,
          "node $2 had the higher term $1",
        ),
      );
    const counts = titles
      .filter((title) => title.endsWith("other clients"))
      .map((title) => parseInt(title, 10));
    const counted = counts.reduce((sum, count) => sum + count, 0);
    this.#note(
      counted >= this.#truth.entriesContaining("load-").length,
      `only ${counted} requests were counted`,
    );
    for (const known of this.#truth.facts) {
      const expected = known
        .replace(/^(\d+) is leader in (\d+)$/, "Node $1 won term $2")
        .replace(
          /^(\d+) was deposed by (\d+) in (\d+)$/,
          "Node $1 stepped down: node $2 had the higher term $3",
        );
      if (expected === known) continue;
      this.#note(
        titles.filter((title) => title === expected).length === 1,
        `expected one line "${expected}"`,
      );
    }
  }

  #world(): TrueClusterState {
    const cluster = this.#driver.session.cluster!;
    const { nodeIds } = cluster;
    // Only a running node responds to a read of its store.
    const running = nodeIds.filter((id) => {
      const page = cluster.keys(id, { prefix: "k", after: null });
      if (page === null) return false;
      this.#values.set(id, [...(this.#values.get(id) ?? []), page.rows[0]?.value ?? null]);
      return true;
    });
    const [left = [], right = []] = this.#sides;
    const isCut = (a: number, b: number): boolean => left.includes(a) && right.includes(b);
    return {
      truth: this.#truth,
      nodeIds,
      paused: this.#paused,
      running: running.map((id) => this.#truth.statuses.get(id)!),
      requests: this.#requests,
      recent: this.#history.at(-LAG_STEPS) ?? new Map(),
      hasBeenBusy: this.#hasHadLoad || this.#driver.view.omittedCount > 0,
      recentValuesOf: (id) => this.#values.get(id)?.slice(-LAG_STEPS) ?? [null],
      findLowestIndex: (id, index) =>
        Math.min(
          ...Array.from(
            { length: LAG_STEPS },
            (_, age) => this.#history.at(-1 - age)?.get(id)?.[index] ?? 0,
          ),
        ),
      areConnected: (a, b) => !isCut(a, b) && !isCut(b, a),
    };
  }
}

/** Returns the seeds from 1, with cluster sizes from 1 to 9 and each speed. */
export function accuracyCases(seedCount: number) {
  return Array.from({ length: seedCount }, (_, at) => ({
    seed: at + 1,
    nodeCount: 1 + (at % 9),
    speed: SPEEDS[(at + Math.floor(at / 9)) % SPEEDS.length]!,
  }));
}
