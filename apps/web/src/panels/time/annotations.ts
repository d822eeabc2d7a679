/**
 * Labels for the messages that an explanation refers to. A message has the same letter in the time
 * diagram and in the cluster diagram.
 */
import { createStore } from "../../base/store.ts";

export interface MessageAnnotations {
  /** Maps the key of a message to the letter that labels the message. */
  readonly letters: ReadonlyMap<string, string>;
  /** The values to show next to the letters. If there are any, other messages start out hidden. */
  readonly labels: ReadonlyMap<string, string>;
  /**
   * The initial time span of the viewport in microseconds, or null to derive it from the message
   * latency.
   */
  readonly spanUs: number | null;
  /** The time of the finding that is explained, or null if there is none. */
  readonly atUs: number | null;
  readonly hasClients: boolean;
}

/** The current annotations, or null if no explanation is displayed. */
export const messageAnnotationsStore = createStore<MessageAnnotations | null>(null);
