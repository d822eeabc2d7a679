/** Aliases that keep the names of earlier releases working. */
import { isLinearizableByBruteForce } from "./brute-force.ts";
import { generateContendedHistory, GENERIC_CORRUPTIONS } from "./contention.ts";
import type { ContentionShape, GenericCorruption } from "./contention.ts";
import { HISTORY_GENERATORS, readUnwritten, resurrectValue } from "./corruptions.ts";
import type { Corruption, HistoryGenerator } from "./corruptions.ts";
import type { Rng } from "./histories.ts";
import { DEFAULT_SHAPE } from "./histories.ts";

/** @deprecated Use `generateContendedHistory`. */
export const playCrowd = generateContendedHistory;
/** @deprecated Use `ContentionShape`. */
export type CrowdShape = ContentionShape;
/** @deprecated Use `GenericCorruption`. */
export type Wrong = GenericCorruption;
/** @deprecated Use `GENERIC_CORRUPTIONS`. */
export const WRONGS = GENERIC_CORRUPTIONS;
/** @deprecated Use `Rng`. */
export type Chance = Rng;
/** @deprecated Use `DEFAULT_SHAPE`. */
export const ORDINARY = DEFAULT_SHAPE;
/** @deprecated Use `HISTORY_GENERATORS`. */
export const MAKES = HISTORY_GENERATORS;
/** @deprecated Use `isLinearizableByBruteForce`. */
export const isExplainable = isLinearizableByBruteForce;
/** @deprecated Use `readUnwritten`. */
export const readFromNowhere = readUnwritten;
/** @deprecated Use `Corruption`. */
export type Spoil = Corruption;
/** @deprecated Use `HistoryGenerator`. */
export type MakeHistory = HistoryGenerator;
/** @deprecated Use `resurrectValue`. */
export const reappear = resurrectValue;
