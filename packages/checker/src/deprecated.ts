/** Aliases that keep the names of earlier releases working. */
import { INVARIANTS } from "./violation.ts";
import type { KeyWrite } from "./watch-checker.ts";

export {
  /** @deprecated Use `WatchChecker`. */
  WatchChecker as WatchJudge,
} from "./watch-checker.ts";
/** @deprecated Use `KeyWrite`. */
export type Written = KeyWrite;
/** @deprecated Use `INVARIANTS`. */
export const PROMISES = INVARIANTS;
