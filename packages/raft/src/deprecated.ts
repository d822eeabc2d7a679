/** Aliases that keep the names of earlier releases working. */
import { keepsEndpoints, addressOverridesOf, endpointsOf } from "./address.ts";

/** @deprecated Use `keepsEndpoints`. */
export const addsPlaces = keepsEndpoints;
/** @deprecated Use `addressOverridesOf`. */
export const newsOf = addressOverridesOf;
/** @deprecated Use `endpointsOf`. */
export const placesOf = endpointsOf;
