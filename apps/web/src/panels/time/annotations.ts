/**
 * Annotations for the messages that an explanation refers to. They carry the same letters in the
 * time diagram and on the stage.
 */
import { createStore } from "../../state/store.ts";

export interface Annotations {
  /** Maps a message's flight key to its letter. */
  readonly letters: ReadonlyMap<string, string>;
  /**
   * The initial time span of the viewport in microseconds, or null to derive it from the message
   * latency.
   */
  readonly spanUs: number | null;
  readonly hasClients: boolean;
}

/** The current annotations, or null if no explanation is displayed. */
export const annotations = createStore<Annotations | null>(null);
