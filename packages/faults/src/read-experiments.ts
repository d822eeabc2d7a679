/** Validates the settings of simulated leader crashes, which a shared link carries. */
import * as z from "zod/mini";
import { amount, id, linkSchema, timingSchema } from "./action-schema.ts";
import { NODES_MAX } from "./limits.ts";

const DELAY_MS_MAX = 100;
const LIMIT_MS_MAX = 600_000;

const node = z.object({
  nodeId: id,
  isDown: z.boolean(),
  disk: z.object({ delayMs: amount, fail: z.boolean(), full: z.boolean() }),
  clockRate: amount,
});

const sites = z.object({
  groups: z.array(z.object({ nodeIds: z.array(id) })),
  roundTripMs: amount,
});

const experiment = z.object({
  conditions: z.object({
    nodes: z.array(node).check(z.minLength(1), z.maxLength(NODES_MAX)),
    timing: timingSchema,
    sites: z.nullable(sites),
    links: z.array(linkSchema),
    hopMs: amount,
    hasLoad: z.literal(false),
  }),
  options: z.object({
    extraDelayMs: z.exactOptional(amount.check(z.maximum(DELAY_MS_MAX))),
    preVoteTieBreak: z.exactOptional(z.boolean()),
  }),
  limitMs: amount.check(z.maximum(LIMIT_MS_MAX)),
});

/** Returns the one or two experiments of a link, or null if the input has another shape. */
export function readExperiments(input: unknown): z.infer<typeof experiment>[] | null {
  return z.array(experiment).check(z.maxLength(2)).safeParse(input).data ?? null;
}
