/** Holds the line whose walkthrough is open. The walkthrough itself loads lazily. */
import type { Cause } from "@raftarium/lessons/walkthrough";
import type { ReplaySubject } from "@raftarium/narration";
import { createStore } from "../base/store.ts";

/** A line of the story, as it was when the user pressed Replay. */
export interface ReplayedLine {
  readonly id: string;
  readonly title: string;
  readonly note: string;
  readonly subject: ReplaySubject;
  /** The step at which the walkthrough opens, and to which the note then belongs. */
  readonly cause?: Cause;
}

interface WalkthroughState {
  readonly line: ReplayedLine | null;
  readonly isCodeOpen: boolean;
}

export const walkthroughStore = createStore<WalkthroughState>({ line: null, isCodeOpen: false });
