/**
 * Types of all actions that can be applied to a cluster. A simulated run is defined by a seed, a
 * node count and a list of timed actions; the same list can be applied to real processes. The
 * fields are declared once, in action-schema.ts.
 */
import type { HostFaultKind } from "@raftarium/observer";
import type * as z from "zod/mini";
import type { actionSchema } from "./action-schema.ts";

export type { DiskFault, RaftTiming } from "@raftarium/observer";

type DeepReadonly<Value> = Value extends object
  ? { readonly [Name in keyof Value]: DeepReadonly<Value[Name]> }
  : Value;

export type ClusterAction = DeepReadonly<z.infer<typeof actionSchema>>;
export type ActionKind = ClusterAction["kind"];
export type ActionOf<Kind extends ActionKind> = ClusterAction & { readonly kind: Kind };

/**
 * An action that maps to a PlaygroundService RPC: any action except a client request and its
 * cancellation, which use the client API.
 */
export type RpcAction = ActionOf<Exclude<ActionKind, "request" | "cancel-request">>;

export type ClientRequest = ActionOf<"request">["request"];
export type LongLivedClient = ActionOf<"client">["client"];
export type ManualStep = ActionOf<"step">["step"];
export type ProcessFaultKind = "crash" | "restart" | "pause" | "resume" | "stop" | "wipe";

/** An action that injects or removes a fault. */
export type Fault = ActionOf<ProcessFaultKind | "link" | "partition" | "heal" | HostFaultKind>;

export interface TimedAction {
  /**
   * Cluster time since the start of the run, in whole microseconds. Actions with equal times run in
   * list order.
   */
  readonly atUs: number;
  readonly action: ClusterAction;
}

/** The reason why a put with a `fence` fails if its lock has been released. */
export const STALE_FENCING_TOKEN_REASON = "the store rejected the stale fencing token";
