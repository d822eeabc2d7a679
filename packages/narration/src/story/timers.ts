/** Gives each timer of a state machine one line, which tells its latest run and lists the earlier ones. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { dropOldest, entryAt, nodeById } from "@raftarium/observer";
import type { BodyOf, ClusterView, Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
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

  take({ nodeId, timeUs, body }: Observation, viewBefore: () => ClusterView): StoryLine | null {
    if (body.kind === "timer-fired") return this.#fired(nodeId, timeUs, body, viewBefore());
    if (body.kind === "log-appended") this.#noteAppends(body, timeUs);
    const { term, leaderId } =
      body.kind === "role-changed" ? body : body.kind === "node-view" ? body.view : NO_LEADER;
    if (leaderId !== null) dropOldest(this.#leaderIds.set(term, leaderId), TIMERS_MAX);
    return null;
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
    const steps = [...(this.#steps.get(key) ?? []), ...sentences(step)].slice(-STEPS_MAX);
    dropOldest(this.#steps.set(key, steps), TIMERS_MAX);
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
      steps,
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
