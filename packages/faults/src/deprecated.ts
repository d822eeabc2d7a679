/** Aliases that keep the names of earlier releases working. */
import { HOST_FAULT_DESCRIPTORS } from "@raftarium/observer";

const { none, parameters } = HOST_FAULT_DESCRIPTORS.clock;

/** @deprecated Use `HOST_FAULT_DESCRIPTORS.clock`. */
export const NO_CLOCK_FAULT = none;
/** @deprecated Use `HOST_FAULT_DESCRIPTORS.clock`. */
export const [CLOCK_RATE_MIN, CLOCK_RATE_MAX] = parameters.rate.range!;
