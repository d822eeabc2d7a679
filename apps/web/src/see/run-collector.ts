/** Collects the events, printed lines and messages of the run that is open. */
import type { PrintedLine, Run } from "@raftarium/see";
import {
  messageKey,
  type MessageId,
  type MessageSummary,
  type Observation,
} from "@raftarium/observer";
import type { FeedLine } from "@raftarium/narration";
import { RunTrace } from "./trace.ts";

export interface ReferencedMessage {
  readonly source: number;
  readonly target: number;
  readonly message: MessageSummary;
}

export interface RunDetails {
  readonly run: Run;
  /** The run's notable events, oldest first. */
  readonly trace: readonly FeedLine[];
  readonly hasClients: boolean;
  /** The ordinary lines that the program printed during the run. */
  readonly printed: readonly PrintedLine[];
  /** True if printed lines beyond `PRINTED_MAX` were dropped. */
  readonly isTruncated: boolean;
  /** The messages that the findings refer to, indexed by `messageKey`. */
  readonly messages: ReadonlyMap<string, ReferencedMessage>;
  /** The times at which requests other than heartbeats were sent, oldest first. */
  readonly requestTimesUs: readonly number[];
}

const PRINTED_MAX = 200_000;
const MESSAGES_MAX = 200_000;

export class RunCollector {
  readonly trace = new RunTrace();
  readonly #printed: PrintedLine[] = [];
  readonly #messages = new Map<string, ReferencedMessage>();
  readonly #requestTimesUs: number[] = [];
  #printedCount = 0;

  addObservation(observation: Observation): void {
    this.trace.addObservation(observation);
    const { body } = observation;
    if (body.kind === "message-sent" && !body.message.reply && body.message.kind !== "heartbeat")
      this.#requestTimesUs.push(observation.timeUs);
    const isMessage = body.kind === "message-sent" || body.kind === "message-received";
    if (!isMessage || this.#messages.size >= MESSAGES_MAX) return;
    const { id, target, message } = body;
    this.#messages.set(messageKey(id), { source: id.source, target, message });
  }

  addPrintedLine(line: PrintedLine): void {
    this.#printedCount += 1;
    if (this.#printed.length < PRINTED_MAX) this.#printed.push(line);
  }

  details(run: Run): RunDetails {
    const ids = run.findings.flatMap(({ steps }) =>
      steps.flatMap(({ messageId }) => messageId ?? []),
    );
    return {
      run,
      trace: [...this.trace.lines],
      hasClients: this.trace.hasClients,
      printed: [...this.#printed],
      isTruncated: this.#printedCount > this.#printed.length,
      messages: new Map(ids.flatMap((id) => this.#entry(id))),
      requestTimesUs: [...this.#requestTimesUs],
    };
  }

  #entry(id: MessageId): readonly (readonly [string, ReferencedMessage])[] {
    const message = this.#messages.get(messageKey(id));
    return message === undefined ? [] : [[messageKey(id), message]];
  }
}
