/** Collects the events, printed lines and messages of the run that is open. */
import type { PrintedLine, Run } from "@raftarium/any-raft";
import {
  messageKey,
  type MessageId,
  type MessageSummary,
  type Observation,
} from "@raftarium/observer";
import type { FeedLine } from "@raftarium/words";
import { Story } from "./story.ts";

export interface Letter {
  readonly source: number;
  readonly target: number;
  readonly message: MessageSummary;
}

export interface Opened {
  readonly run: Run;
  /** The run's notable events, oldest first. */
  readonly story: readonly FeedLine[];
  readonly hasClients: boolean;
  /** The ordinary lines that the program printed during the run. */
  readonly printed: readonly PrintedLine[];
  /** True if printed lines beyond `PRINTED_MAX` were dropped. */
  readonly isCut: boolean;
  /** The messages that the findings refer to, indexed by `messageKey`. */
  readonly messages: ReadonlyMap<string, Letter>;
}

const PRINTED_MAX = 200_000;
const MESSAGES_MAX = 200_000;

export class OpenedRun {
  readonly story = new Story();
  readonly #printed: PrintedLine[] = [];
  readonly #messages = new Map<string, Letter>();
  #printedCount = 0;

  take(observation: Observation): void {
    this.story.take(observation);
    const { body } = observation;
    const isMessage = body.kind === "message-sent" || body.kind === "message-received";
    if (!isMessage || this.#messages.size >= MESSAGES_MAX) return;
    const { id, target, message } = body;
    this.#messages.set(messageKey(id), { source: id.source, target, message });
  }

  print(line: PrintedLine): void {
    this.#printedCount += 1;
    if (this.#printed.length < PRINTED_MAX) this.#printed.push(line);
  }

  shown(run: Run): Opened {
    const ids = run.findings.flatMap(({ steps }) =>
      steps.flatMap(({ messageId }) => messageId ?? []),
    );
    return {
      run,
      story: [...this.story.lines],
      hasClients: this.story.hasClients,
      printed: [...this.#printed],
      isCut: this.#printedCount > this.#printed.length,
      messages: new Map(ids.flatMap((id) => this.#entry(id))),
    };
  }

  #entry(id: MessageId): readonly (readonly [string, Letter])[] {
    const letter = this.#messages.get(messageKey(id));
    return letter === undefined ? [] : [[messageKey(id), letter]];
  }
}
