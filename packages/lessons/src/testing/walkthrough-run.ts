/** Plays a simulated cluster as the web UI does, and checks the walkthrough of every line. */
import type { ClientRequest, ClusterAction } from "@raftarium/faults";
import { Story, reportedAccountOf, requestLineOf, spansToText } from "@raftarium/narration";
import type { StoryLine } from "@raftarium/narration";
import {
  createChunker,
  proposalsOf,
  type Chunk,
  type ClusterView,
  type Observation,
} from "@raftarium/observer";
import type { SimulatedRun } from "@raftarium/sim-cluster";
import { SessionDriver, createRng } from "@raftarium/sim-cluster/testing";
import { WalkthroughBuilder, type Walkthrough } from "../walkthrough/index.ts";
import { WalkthroughTruth } from "./walkthrough-truth.ts";

const commits = (entry: string) => `(commits|with it|knows that) ${entry}( is committed)?\\.`;

export class WalkthroughRun {
  readonly #truth = new WalkthroughTruth();
  readonly #driver = new SessionDriver();
  readonly #story = new Story();
  readonly #chunks: Chunk[] = [];
  readonly #chunker = createChunker({ chunkSize: 500, onChunk: (each) => this.#chunks.push(each) });
  readonly #speed: number;
  readonly #startUs: number;
  /** Virtual time is a linear function of display time, because the speed is constant. */
  #offsetUs: number | undefined;
  #requestCount = 0;

  constructor(options: Partial<SimulatedRun> = {}, speed = 0.05) {
    this.#speed = speed;
    const truth = !options.missingRule && { sabotage: { createRaft: this.#truth.createRaft } };
    const run = { seed: 42, nodeCount: 5, extraDelayMs: 20, actions: [], ...truth, ...options };
    this.#driver.begin(run, "leader", { speed, frozen: false });
    this.wait(0.3);
    this.#startUs = this.#driver.view.timeUs;
  }

  /** The leader, if there is one, followed by the other nodes. */
  get nodeIds(): readonly number[] {
    const { nodeIds, leaderId } = this.#driver.session.cluster!;
    return nodeIds.toSorted((a, b) => Number(b === leaderId) - Number(a === leaderId));
  }

  get leaderId(): number | null {
    return this.#driver.session.cluster!.leaderId;
  }

  get view(): ClusterView {
    return this.#chunker.view();
  }

  get observations(): readonly Observation[] {
    return [...this.#chunks, this.#chunker.current()].flatMap(({ observations }) => observations);
  }

  /** The node whose core took the latest step. */
  get steppingId(): number {
    return this.#truth.steppingId;
  }

  /** The virtual time, which does not advance while a node handles an input. */
  get nowUs(): number {
    return this.#driver.session.cluster!.nowUs;
  }

  /** Converts the time of an observation. The first call repeats the start of the run, so check its steps before. */
  virtualUs(shownUs: number): number {
    this.#offsetUs ??= this.#driver.moment(this.#startUs).atUs - this.#startUs * this.#speed;
    return Math.round(this.#offsetUs + shownUs * this.#speed);
  }

  act(...actions: readonly ClusterAction[]): this {
    for (const action of actions) this.#driver.send({ kind: "act", id: 0, action });
    return this;
  }

  ask(operation: "put" | "get", nodeId: number | null, options: Partial<ClientRequest> = {}): this {
    this.#requestCount += 1;
    const id = this.#requestCount;
    const defaults = {
      key: "k",
      value: `v${id}`,
      serializable: false,
      once: false,
      timeoutMs: 900,
    };
    const request = { ...defaults, operation, nodeId, requestId: `page-${id}`, ...options };
    this.#driver.send({ kind: "ask", id, request });
    return this;
  }

  wait(clusterSeconds: number): this {
    for (const message of this.#driver.wait(clusterSeconds / this.#speed).received.splice(0)) {
      for (const observation of message.kind === "observations" ? message.observations : []) {
        this.#story.take(observation, this.#chunker.glance);
        this.#chunker.append(observation);
      }
    }
    return this;
  }

  /** Returns the lines that have a walkthrough, newest first. */
  lines(): readonly StoryLine[] {
    const view = this.#chunker.view();
    const requests = this.#story
      .listedRequests(view)
      .map((request) => requestLineOf(view, reportedAccountOf(request)));
    return [...requests.toReversed(), ...this.#story.linesAt(view)].filter(({ replay }) => replay);
  }

  walkthroughOf({ replay }: StoryLine, alter = (each: Observation) => each): Walkthrough {
    const { fromUs, toUs = Infinity } = replay!;
    const all = [...this.#chunks, this.#chunker.current()];
    const first = all.findLastIndex(({ keyframe }) => keyframe.timeUs < fromUs);
    const last = all.findLastIndex(({ keyframe }) => keyframe.timeUs <= toUs);
    const chunks = all.slice(Math.max(0, first - 1), last + 3);
    const builder = new WalkthroughBuilder(replay!, chunks[0]!.keyframe);
    for (const each of chunks.flatMap(({ observations }) => observations))
      builder.take(alter(each));
    return builder.finish();
  }

  /** Returns the walkthrough of the newest line with such a title. */
  replay(title: RegExp): Walkthrough {
    return this.walkthroughOf(this.lines().find((line) => title.test(spansToText(line.title)))!);
  }

  problems(): readonly string[] {
    return this.lines().flatMap((line) => {
      const walkthrough = this.walkthroughOf(line);
      const titles = walkthrough.steps.map(({ title }) => title).join(" ");
      const ending = this.#endingOf(line, walkthrough).test(titles) ? [] : ["wrong ending"];
      const about = `${line.id} (${spansToText(line.title)})`;
      return [...this.#truth.problemsOf(walkthrough), ...ending].map(
        (problem) => `${about}: ${problem}\n${titles} ${walkthrough.missing.join(" ")}`,
      );
    });
  }

  /** Returns the pattern for the titles of a walkthrough that ends at the line's outcome. */
  #endingOf({ title, replay, topic }: StoryLine, { missing }: Walkthrough): RegExp {
    const text = spansToText(title);
    const [nodeId, number] = text.match(/\d+/g) ?? [];
    if (text.includes(" won "))
      return new RegExp(
        `Node ${nodeId} wins the election for term ${number}\\.( [^.]* follows? node ${nodeId}\\.)*$`,
      );
    if (replay?.kind === "step-down") return new RegExp(`^Node ${nodeId} steps down [^.]*\\.$`);
    if (topic === "election") return /follows? node \d+[^.]*\.$/;
    if (topic === "catch-up")
      return new RegExp(
        `Node ${nodeId} ((applies|reports) [^.]* ${number}|(installs|resets) [^.]*)\\.$`,
      );
    if (replay?.kind === "membership") return new RegExp(`${commits(`entry ${replay.index}`)}$`);
    if (replay?.kind !== "request") return /\.$/;
    const proposals = proposalsOf(replay.request);
    const committed = proposals.find(
      ({ index, term }) => this.#truth.committedTerms[index] === term,
    );
    const response =
      replay.request.outcome === "ok" ? " responds [^.]*\\.( [^.]* learns? that [^.]*\\.)*$" : "";
    if (text === "Committed" && missing.length === 0)
      return new RegExp(`${commits(`entry ${committed?.index}`)}.*${response}`);
    if (text === "Overwritten")
      return new RegExp(
        `${commits(`a different entry ${proposals.at(-1)?.index}`)}(.* (delete|install)[^.]*\\.)?$`,
      );
    if (text === "Failed" && missing.at(-1)?.startsWith("The client stopped waiting")) return /\.$/;
    if (text === "Failed") return /ends the request|crash|stop/;
    return response === "" ? /^(?!.* responds )/ : new RegExp(response);
  }
}

export function runOfSeed(seed: number): WalkthroughRun {
  const rng = createRng(seed);
  const options = { seed, nodeCount: 1 + (seed % 9), extraDelayMs: 20 * rng.integer(0, 1) };
  const speed = [0.05, 0.05, 0.1, 1][rng.integer(0, 3)];
  const elections = { basicElections: seed % 4 === 0, preVoteTieBreak: seed % 2 === 1 };
  return new WalkthroughRun({ ...options, ...elections }, speed);
}

/** Makes a follower need a snapshot, and then reads at each stage of a failover. */
function playSnapshotAndFailover(run: WalkthroughRun): void {
  const [leader = 0, follower = leader] = run.nodeIds;
  run.act({ kind: "crash", nodeId: follower }).ask("put", leader).wait(0.3);
  run.act({ kind: "snapshot", nodeId: leader }).wait(0.1);
  run.act({ kind: "restart", nodeId: follower }).wait(0.5);
  run.act({ kind: "crash", nodeId: leader });
  for (const nodeId of run.nodeIds.slice(0, 3)) run.ask("get", nodeId);
  for (let left = 50; left > 0 && run.leaderId === null; left -= 1) run.wait(0.02);
  run.ask("get", run.leaderId).wait(0.5);
}

/** Sends requests during random faults, and checks the lines while some are open and at the end. */
export function playSeed(run: WalkthroughRun, seed: number): readonly string[] {
  const rng = createRng(seed);
  const pick = <T>(list: readonly T[]): T => list[rng.integer(0, list.length - 1)]!;
  const revive = () =>
    run.nodeIds.flatMap((nodeId) =>
      (["restart", "resume"] as const).map((kind) => ({ kind, nodeId })),
    );
  for (let round = 0; round < 10; round += 1) {
    const { nodeIds } = run;
    const nodeId = pick([nodeIds[0]!, pick(nodeIds)]);
    const side = nodeIds.filter((id) => id === nodeId || rng.integer(0, 3) === 0);
    const others = nodeIds.filter((id) => !side.includes(id));
    const noise = { cut: false, delayMs: 0, jitterMs: 30, dropRate: 0.2, duplicateRate: 0.2 };
    const links = others.map((target) => ({ ...noise, source: nodeId, target, messageKinds: [] }));
    run.ask("put", pick(nodeIds), round % 4 === 0 ? { once: true, nodeId: null } : {});
    run.wait(pick([0.02, 0.06, 0.2]));
    run.act(
      ...pick<readonly ClusterAction[]>([
        [{ kind: "crash", nodeId }],
        [{ kind: "pause", nodeId }],
        [{ kind: "heal" }, { kind: "partition", groups: [side, others] }],
        [{ kind: "heal" }, { kind: "partition", groups: [side, others] }],
        [{ kind: "links", links }],
        revive(),
        [{ kind: "heal" }, ...revive()],
        [{ kind: "add-node" }],
        [{ kind: "load", requestsPerSecond: seed % 5 === 0 ? 100 : 0 }],
      ]),
    );
    run.ask("put", nodeId).ask("get", pick(nodeIds), { serializable: round % 3 === 0 });
    run.wait(0.04).ask("get", pick(nodeIds)).wait(0.3);
    if (seed % 7 < 2 && round % 3 === 1) run.act({ kind: "snapshot", nodeId: run.nodeIds[0]! });
  }
  const whileOpen = run.problems();
  run.act({ kind: "heal" }, { kind: "load", requestsPerSecond: 0 }, ...revive()).wait(1.5);
  playSnapshotAndFailover(run);
  return [...new Set([...whileOpen, ...run.problems()])];
}
