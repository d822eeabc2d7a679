/** Builds one run during reading: derives its observations, checks them and collects findings. */
import {
  PROMISES,
  createObservationChecker,
  type Invariant,
  type ObservationChecker,
  type Violation,
} from "@raftarium/checker";
import type { Observation, ObservationBody } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { wordsText } from "@raftarium/words";
import type { Fields } from "./events.ts";
import { Chronicle } from "./explain/chronicle.ts";
import { explain } from "./explain/explain.ts";
import type { Explained } from "./explain/explained.ts";
import { namingBy } from "./explain/phrases.ts";
import { integerOf, nameOf, textOf } from "./fields.ts";
import { AppliedCommands } from "./judging/applied.ts";
import { ClientHistory } from "./judging/clients.ts";
import { Names } from "./names.ts";
import type { NodeStory } from "./node-story.ts";
import { RunReader } from "./run-reader.ts";
import type { Finding, Run } from "./run.ts";
import type { FoundTrouble } from "./troubles/trouble.ts";
import { Troubles } from "./troubles/troubles.ts";
import { nodeNamedIn } from "./printed-words.ts";

/** Receives the observations of a run, in order. */
export type Hear = (observation: Observation) => void;

/** Time that each event advances the clock by when the program prints no timestamps. */
const LINE_US = 1000;
/** A run is no longer checked after this many findings, since one bug can cause many violations. */
const FINDINGS_MAX = 50;

type Draft = { -readonly [Key in keyof Run]: Run[Key] };

export class RunDraft {
  readonly #draft: Draft;
  readonly #names = new Names();
  readonly #hear: Hear;
  /** Cached result of `run()`, or null if the run has changed since. */
  #shown: Run | null = null;
  readonly #isPassedOver: boolean;
  readonly #lives = new Set<string>();
  /** Null once the run is closed. */
  #reading: RunReader | null;
  #checker: ObservationChecker | null = createObservationChecker({ restarts: true });
  #chronicle: Chronicle | null;
  readonly #applied = new AppliedCommands();
  readonly #clients = new ClientHistory();
  readonly #naming = namingBy((nodeId) => this.#names.nameOf(nodeId));
  /** Null once the run is closed. */
  #troubles: Troubles | null;
  #nowUs = 0;

  /** @param onObservation null to skip the analysis and track only the extent of the run. */
  constructor(id: number, name: string, line: number, hear: Hear | null) {
    this.#hear = hear ?? (() => {});
    this.#isPassedOver = hear === null;
    this.isNamed = name !== "";
    const reading = new RunReader(this.#names, (story, body) => this.#emit(story, body));
    this.#reading = reading;
    const chronicle = new Chronicle((nodeId) => reading.logOf(nodeId));
    this.#chronicle = chronicle;
    this.#troubles = new Troubles({
      naming: this.#naming,
      endOf: (nodeId) => chronicle.endOf(nodeId),
      beginOf: (nodeId) => reading.logOf(nodeId)?.firstIndex ?? 1,
      nodeCount: () => chronicle.nodeCount,
    });
    this.#draft = {
      id,
      name,
      outcome: null,
      isOver: false,
      nodes: [],
      findings: [],
      skipped: [],
      known: { logs: false, messages: false, time: false },
      countsFromZero: false,
      toLine: line,
      firstUs: 0,
      lastUs: 0,
      observationCount: 0,
      printedCount: 0,
    };
  }

  get id(): number {
    return this.#draft.id;
  }

  get name(): string {
    return this.#draft.name;
  }

  /** True if the test runner named the run when it started. */
  readonly isNamed: boolean;

  get nowUs(): number {
    return this.#nowUs;
  }

  get outcome(): Run["outcome"] {
    return this.#draft.outcome;
  }

  /** Returns a snapshot of the run, which is the same object until the run changes. */
  run(): Run {
    this.#shown ??= { ...this.#draft, nodes: this.#names.nodes() };
    return this.#shown;
  }

  /** @param shiftUs offset to add to the event's timestamp. */
  takeEvent(event: Fields, line: number, shiftUs = 0): void {
    const draft = this.#change(line);
    const printedUs = integerOf(event["us"]);
    const us = printedUs === null ? null : printedUs + shiftUs;
    this.#nowUs = Math.max(this.#nowUs + (us === null ? LINE_US : 0), us ?? 0, 1);
    if (draft.firstUs === 0) draft.firstUs = this.#nowUs;
    draft.lastUs = this.#nowUs;
    const life = nameOf(event["life"]);
    if (life !== null) this.#lives.add(life);
    if (this.#isPassedOver) return;
    const refused = this.#take(event);
    if (refused !== null) this.leaveOut(refused, line);
    if (this.#reading?.countsFromZero === true) draft.countsFromZero = true;
    const isLog = "log" in event || "commit" in event;
    const isMessage = event["raft"] === "send" || event["raft"] === "got";
    this.#learn(us !== null, isLog, isMessage);
  }

  /** Processes an event. Returns the reason for skipping it, or null if it was used. */
  #take(event: Fields): string | null {
    if (event["raft"] === "call" || event["raft"] === "return") {
      return this.#clients.take(event, this.#nowUs);
    }
    const refused = this.#reading?.take(event, this.#nowUs) ?? null;
    const index = event["raft"] === "applied" ? integerOf(event["index"]) : null;
    const nodeId = this.#names.knownId(nameOf(event["node"]));
    if (refused !== null || index === null || nodeId === null) return refused;
    const wrong = this.#applied.take(nodeId, index, textOf(event["command"]), this.#naming);
    if (wrong !== null) this.#broken("state-machine safety", [nodeId], wrong);
    return null;
  }

  #learn(time: boolean, logs: boolean, messages: boolean): void {
    const { known } = this.#draft;
    const isNews = (time && !known.time) || (logs && !known.logs) || (messages && !known.messages);
    if (!isNews) return;
    this.#draft.known = {
      time: known.time || time,
      logs: known.logs || logs,
      messages: known.messages || messages,
    };
  }

  /** Counts a line of the program's own output. Returns the node that it mentions, or null. */
  takePrinted(text: string, line: number): NodeId | null {
    this.#change(line).printedCount += 1;
    return nodeNamedIn(text, (name) => this.#names.knownId(name));
  }

  leaveOut(reason: string, line: number): void {
    const draft = this.#change(line);
    const known = draft.skipped.find((skipped) => skipped.reason === reason);
    const { count = 0, firstLine = line } = known ?? {};
    const skipped = { reason, count: count + 1, firstLine };
    draft.skipped = [...draft.skipped.filter((other) => other !== known), skipped];
  }

  ended(outcome: Run["outcome"]): void {
    this.#draft.outcome = outcome;
    // Liveness problems only serve to explain a failure, so drop them if the test passed.
    if (outcome === "passed") {
      this.#draft.findings = this.#draft.findings.filter(({ kind }) => kind === "promise");
    }
    this.#shown = null;
  }

  rename(name: string): void {
    this.#draft.name = name;
    this.#shown = null;
  }

  /** Returns the incarnation ids that were printed in this run. */
  lives(): Iterable<string> {
    return this.#lives;
  }

  /** Ends the run: performs the final checks and releases the state that only reading needs. */
  close(line: number): void {
    if (this.#reading === null) return;
    const wrong = this.#clients.judge();
    if (wrong !== null) this.#broken("linearizability", [], wrong);
    for (const trouble of this.#troubles?.end() ?? []) this.#trouble(trouble);
    this.#troubles = null;
    this.#change(line).isOver = true;
    this.#reading = null;
    this.#checker = null;
    this.#chronicle = null;
  }

  #change(line: number): Draft {
    this.#shown = null;
    this.#draft.toLine = line;
    return this.#draft;
  }

  #emit(story: NodeStory, body: ObservationBody): void {
    story.sequence += 1;
    const { nodeId, incarnation, sequence } = story;
    const observation = { nodeId, incarnation, sequence, timeUs: this.#nowUs, body };
    this.#observed(observation);
    if (body.kind === "node-view") this.#applied.restarted(nodeId);
    this.#chronicle?.take(observation);
    for (const violation of this.#checker?.observe(observation) ?? []) this.#find(violation);
    for (const trouble of this.#troubles?.take(observation) ?? []) this.#trouble(trouble);
  }

  #trouble(trouble: FoundTrouble): void {
    if (this.#draft.outcome === "passed") return;
    const place = { atUs: this.#nowUs, line: this.#draft.toLine };
    const finding: Finding = { kind: "trouble", steps: [], ...place, ...trouble };
    this.#draft.findings = [...this.#draft.findings, finding];
  }

  #observed(observation: Observation): void {
    this.#draft.observationCount += 1;
    this.#hear(observation);
  }

  #find(violation: Violation): void {
    if (this.#chronicle === null) return;
    const { invariant, nodeIds } = violation;
    this.#broken(invariant, nodeIds, explain(violation, this.#chronicle, this.#naming));
  }

  /** Records an invariant violation. `explained.atUs` defaults to the current time. */
  #broken(
    invariant: Invariant,
    nodeIds: readonly NodeId[],
    explained: Explained & { readonly atUs?: number },
  ): void {
    if (this.#draft.findings.length >= FINDINGS_MAX) return;
    const first = this.#draft.findings.find(({ kind }) => kind === "promise");
    const isNext = first !== undefined && first.cause !== explained.cause;
    const finding: Finding = {
      kind: "promise",
      name: invariant,
      atUs: this.#nowUs,
      line: this.#draft.toLine,
      nodeIds,
      promise: PROMISES[invariant],
      ...explained,
      ...(isNext && { cause: "This may be a consequence of an earlier violation." }),
    };
    this.#draft.findings = [...this.#draft.findings, finding];
    if (this.#draft.findings.length >= FINDINGS_MAX) {
      this.#checker = null;
      this.leaveOut(
        `checking stops after ${FINDINGS_MAX} invariant violations in a run`,
        this.#draft.toLine,
      );
    }
    const stamp = { nodeId: 0, incarnation: 0, sequence: 0, timeUs: this.#nowUs };
    const explanation = wordsText(finding.sentence);
    this.#observed({ ...stamp, body: { kind: "invariant-violated", invariant, explanation } });
  }
}
