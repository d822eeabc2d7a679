/** The code that a new cluster without clients does not need. A session gets it, so that a page can load it later. */
import { createClientSide } from "./client-side.ts";
import { sabotageOf } from "./variant-code.ts";

export const LAZY_CODE = { createClientSide, sabotageOf };
export type LazyCode = typeof LAZY_CODE;
