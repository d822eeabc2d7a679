/** Gives each timer or job of a state machine one line, which tells its latest run and lists the earlier ones. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { dropOldest, entryAt, nodeById } from "@raftarium/observer";
import type {
  BodyOf,
  ClusterView,
  NodeView,
  Observation,
  PendingTimerView,
} from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { formatCommandOutcome } from "../describe-batches.ts";
import { formatDuration } from "../format.ts";
import { richText, strong } from "../spans.ts";
import { sentences, type StoryLine } from "./line.ts";

const STEPS_MAX = 5;
const TIMERS_MAX = 100;
const APPENDS_MAX = 1000;
const NO_LEADER = { term: 0, leaderId: null };

export class TimerLines {
  readonly #steps = new Map<string, readonly string[]>();
  readonly #leaderIds = new Map<Term, NodeId>();
  /** The time at which each entry that may hold a timer was first appended, by `index.term`. */
  readonly #appendedUs = new Map<string, number>();
  /** The pending jobs as of the highest index at which a node has reported them. */
  #jobs: { readonly index: LogIndex; readonly listed: readonly PendingTimerView[] } = {
    index: 0,
    listed: [],
  };

  take({ nodeId, timeUs, body }: Observation, viewBefore: () => ClusterView): readonly StoryLine[] {
    if (body.kind === "timer-fired") return [this.#fired(nodeId, timeUs, body, viewBefore())];
    if (body.kind === "log-appended") this.#noteAppends(body, timeUs);
    const { term, leaderId } =
      body.kind === "role-changed" ? body : body.kind === "node-view" ? body.view : NO_LEADER;
    if (leaderId !== null) dropOldest(this.#leaderIds.set(term, leaderId), TIMERS_MAX);
    if (body.kind === "node-view") return this.#listFailedJobs(body.view, timeUs);
    return body.kind === "applied" ? this.#listFailedJobs(body, timeUs) : [];
  }

  /** A failed attempt runs no command, so it shows only in the list of pending jobs. */
  #listFailedJobs(
    { appliedIndex: index, pendingTimers }: Pick<NodeView, "appliedIndex" | "pendingTimers">,
    atUs: number,
  ): readonly StoryLine[] {
    if (pendingTimers === undefined || index <= this.#jobs.index) return [];
    const before = this.#jobs.listed;
    this.#jobs = { index, listed: pendingTimers.earliest.filter(({ isJob }) => isJob) };
    return this.#jobs.listed.flatMap(({ key, command, attempts, error }) => {
      if (attempts <= (before.find((job) => job.key === key)?.attempts ?? 0)) return [];
      const failure = `Attempt ${attempts} ended in the handler with ${sanitizeForDisplay(error)}`;
      const title = strong(`The job ${sanitizeForDisplay(key)} failed`);
      return {
        id: `timer ${key}`,
        topic: "timer",
        atUs,
        title: richText`${title}: ${sanitizeForDisplay(command)}`,
        steps: this.#addStep(key, failure),
        caveat: sentences(failure, "The job stays pending").join(" "),
      };
    });
  }

  #addStep(key: string, step: string): readonly string[] {
    const steps = [...(this.#steps.get(key) ?? []), ...sentences(step)].slice(-STEPS_MAX);
    dropOldest(this.#steps.set(key, steps), TIMERS_MAX);
    return steps;
  }

  #noteAppends({ entries }: BodyOf<"log-appended">, timeUs: number): void {
    for (const { index, term, intent } of entries) {
      // The last part of a large batch does not list its commands.
      if (intent?.batch === undefined || (intent.batch.timerCount === 0 && intent.batch.count > 0))
        continue;
      const key = `${index}.${term}`;
      if (!this.#appendedUs.has(key)) dropOldest(this.#appendedUs.set(key, timeUs), APPENDS_MAX);
    }
  }

  #fired(nodeId: NodeId, atUs: number, body: BodyOf<"timer-fired">, view: ClusterView): StoryLine {
    const { index, key, command, returned, error, isLastReported, retryInMs } = body;
    const reporter = nodeById(view, nodeId);
    const entry = reporter && entryAt(reporter, index);
    // A busy leader reports its own entries later, but not those that it has inherited.
    const term = entry?.term ?? reporter?.term ?? 0;
    const runnerId = term === reporter?.term ? nodeId : this.#leaderIds.get(term);
    const runner = runnerId === undefined ? `The leader of term ${term}` : `Node ${runnerId}`;
    const [name, text] = [sanitizeForDisplay(key), sanitizeForDisplay(command)];
    const result = formatCommandOutcome(error === "" ? { returned } : { error });
    const step = `${runner} ran ${text} for entry ${index}, which ${result}`;
    const [fired, completed] =
      error === "" ? ["fired", "was completed"] : ["failed", "was handled, but its command failed"];
    const title =
      body.isJob === true ? `The job ${name} ${completed}` : `The timer ${name} ${fired}`;
    const fromUs = entry === undefined ? atUs : this.#appendedUs.get(`${index}.${term}`);
    return {
      id: `timer ${key}`,
      topic: "timer",
      atUs,
      title: richText`${strong(title)}: ${text}`,
      steps: this.#addStep(key, step),
      caveat: sentences(
        error !== "" && `Its command ${result}`,
        retryInMs !== undefined &&
          `${body.isJob === true ? "The command is kept as a timer" : "The timer is kept"}, and is tried again after ${formatDuration(retryInMs)}`,
        isLastReported && "Further timers of that second are not listed",
      ).join(" "),
      ...(fromUs !== undefined && {
        replay: { kind: "timer", key, index, term, fromUs, toUs: atUs },
      }),
    };
  }
}
