/** Holds what the guide's current step asks of the stage and the panels. */
import { createStore } from "../base/store.ts";

/** The two majorities that carried a write into a new term. */
export interface Overlap {
  /** The nodes that had stored the write when it was committed. */
  readonly storedBy: readonly number[];
  /** The nodes whose votes made `leaderId` the leader. */
  readonly electedBy: readonly number[];
  readonly leaderId: number;
}

export interface Guidance {
  /** True while the guide says what to do next, so that results offer no other way forward. */
  readonly isLeading?: boolean;
  /** The label of the button to press next. */
  readonly button?: string | undefined;
  /** True if the guide has asked to freeze time, which then does not open 'Pending events'. */
  readonly ownsFreeze?: boolean | undefined;
  readonly overlap?: Overlap | undefined;
}

export const guidanceStore = createStore<Guidance>({});
