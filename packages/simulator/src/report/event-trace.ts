/** Collects a run's faults and node events as the lines of a human-readable trace. */
import { agree } from "@raftarium/bytes";
import { createFold, type Observation } from "@raftarium/observer";
import { describeObservation, messageText, spansToText } from "@raftarium/narration";

const SIMULATOR = "SIM";

interface Line {
  readonly timeUs: number;
  readonly source: string;
  readonly text: string;
  /** The message targets or affected nodes, merged from identical events at the same time. */
  readonly nodeIds: readonly number[];
  /** Number of consecutive occurrences of the event. */
  readonly times: number;
}

export class EventTrace {
  readonly #linesMax: number;
  readonly #fold = createFold();
  #lines: Line[] = [];
  #omittedCount = 0;

  constructor(linesMax: number) {
    this.#linesMax = linesMax;
  }

  /** Adds an event of the simulator, such as a fault or a client result. */
  addSimulatorEvent(timeUs: number, text: string): void {
    this.#add(timeUs, SIMULATOR, text);
  }

  observe(observation: Observation): void {
    const { nodeId, timeUs, body } = observation;
    // Skip cluster-level observations, because the simulator logs link changes itself.
    if (nodeId === 0) return;
    const source = `node ${nodeId}`;
    if (body.kind === "message-sent") {
      if (body.message.kind === "heartbeat") return;
      return this.#add(timeUs, source, messageText(body.message), [body.target]);
    }
    const before = this.#fold.snapshot();
    this.#fold.apply(observation);
    // If several nodes have the same health change at the same time, the trace shows them on one
    // line.
    if (body.kind === "health-changed") return this.#add(timeUs, SIMULATOR, body.health, [nodeId]);
    const node = before.nodes.find((other) => other.nodeId === nodeId);
    // Omit the trace line for applying entries if they were committed at the same time, as they
    // nearly always are.
    const isCommitted = node?.commitAtUs === timeUs;
    if (body.kind === "applied" && isCommitted && body.appliedIndex === node.commitIndex) return;
    // A command that is applied in steps reports the same index after each step.
    if (body.kind === "applied" && body.appliedIndex === node?.appliedIndex) return;
    if (body.kind === "role-changed" && body.role === "leader") {
      this.#add(timeUs, "", `———— node ${nodeId} leads term ${body.term} ————`);
    }
    const event = describeObservation(observation, before);
    if (event === null) return;
    this.#add(timeUs, source, spansToText(event.words({ many: false, count: event.count })));
  }

  #add(timeUs: number, source: string, text: string, nodeIds: readonly number[] = []): void {
    const last = this.#lines.at(-1);
    if (last?.source === source && last.text === text) {
      const isNow = last.timeUs === timeUs;
      if (nodeIds.length > 0 && isNow && !nodeIds.some((id) => last.nodeIds.includes(id))) {
        this.#lines[this.#lines.length - 1] = { ...last, nodeIds: [...last.nodeIds, ...nodeIds] };
        return;
      }
      // Merge repeated trace lines of a node into one, but keep a separate line for each fault.
      const isSame = nodeIds.join() === last.nodeIds.join();
      if (isSame && (source !== SIMULATOR || isNow)) {
        this.#lines[this.#lines.length - 1] = { ...last, times: last.times + 1 };
        return;
      }
    }
    this.#lines.push({ timeUs, source, text, nodeIds, times: 1 });
    if (this.#lines.length > this.#linesMax * 2) this.#trim();
  }

  end(): readonly string[] {
    this.#trim();
    const earlier =
      this.#omittedCount === 0 ? [] : [`(${this.#omittedCount} earlier lines omitted)`];
    return [
      ...earlier,
      ...this.#lines.map((line) => {
        const repeats = line.times === 1 ? "" : ` (${line.times} times)`;
        const moment = formatSeconds(line.timeUs).padStart(10);
        return `${moment}  ${line.source.padEnd(7)} ${formatEvent(line)}${repeats}`.trimEnd();
      }),
    ];
  }

  /** Returns one line per node with its final state. */
  summary(): readonly string[] {
    return this.#fold.snapshot().nodes.map((node) => {
      const { nodeId, health, role, term, lastIndex, commitIndex, appliedIndex } = node;
      return (
        `node ${nodeId}: ${health === "running" ? "" : `${health}; it was `}${role} of term ` +
        `${term}, last index ${lastIndex}, commit index ${commitIndex}, applied index ${appliedIndex}`
      );
    });
  }

  #trim(): void {
    const excess = this.#lines.length - this.#linesMax;
    if (excess <= 0) return;
    this.#omittedCount += excess;
    this.#lines = this.#lines.slice(excess);
  }
}

function formatEvent({ source, text, nodeIds }: Line): string {
  if (nodeIds.length === 0) return text;
  if (source !== SIMULATOR) return `→ ${nodeIds.join(" ")}  ${text}`;
  return `${agree(nodeIds.length, "node")} ${nodeIds.join(", ")} ${text}`;
}

/** Formats microseconds as seconds with six decimals, such as `12.345678`. */
export function formatSeconds(timeUs: number): string {
  const micros = String(timeUs % 1_000_000).padStart(6, "0");
  return `${Math.floor(timeUs / 1_000_000)}.${micros}`;
}
