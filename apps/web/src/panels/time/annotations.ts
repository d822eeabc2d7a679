/**
 * Labels for the messages that an explanation refers to. A message has the same letter in the time
 * diagram and in the cluster diagram.
 */
import { createStore } from "../../state/store.ts";

export interface MessageAnnotations {
  /** Maps the key of a message to the letter that labels the message. */
  readonly letters: ReadonlyMap<string, string>;
  /**
   * The initial time span of the viewport in microseconds, or null to derive it from the message
   * latency.
   */
  readonly spanUs: number | null;
  readonly hasClients: boolean;
}

/** The current annotations, or null if no explanation is displayed. */
export const messageAnnotationsStore = createStore<MessageAnnotations | null>(null);
