/** Aliases that keep the names of earlier releases working. */
import { downgradeIfIncomplete } from "./incomplete.ts";

/** @deprecated Use `downgradeIfIncomplete`. */
export const withDoubts = downgradeIfIncomplete;
