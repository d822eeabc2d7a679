/** Aliases that keep the names of earlier releases working. */
import { confirmLeadership } from "./requests/confirm-leadership.ts";
import type { CooperativeSchedulerPorts } from "./requests/cooperative-scheduler.ts";
import type {
  IndeterminateReason,
  RequestDescription,
  RequestMetadata,
} from "./requests/open-request.ts";
import { encodeCloseSession, encodeOpenSession } from "./sessions/commands.ts";

/** @deprecated Use `encodeOpenSession`. */
export const openSession = encodeOpenSession;
/** @deprecated Use `encodeCloseSession`. */
export const closeSession = encodeCloseSession;
/** @deprecated Use `confirmLeadership`. */
export const askAsLeader = confirmLeadership;
export {
  /** @deprecated Use `RequestDispatcher`. */
  RequestDispatcher as Attempts,
} from "./requests/dispatcher.ts";
export type {
  /** @deprecated Use `DispatcherPorts`. */
  DispatcherPorts as AttemptPorts,
} from "./requests/dispatcher.ts";
export type {
  /** @deprecated Use `ForwardFailure`. */
  ForwardFailure as Unanswered,
} from "./requests/dispatcher.ts";
export {
  /** @deprecated Use `LeaderlessTimer`. */
  LeaderlessTimer as Leaderless,
} from "./requests/leaderless-timer.ts";
export {
  /** @deprecated Use `CooperativeScheduler`. */
  CooperativeScheduler as Turns,
} from "./requests/cooperative-scheduler.ts";
/** @deprecated Use `CooperativeSchedulerPorts`. */
export type TurnPorts = CooperativeSchedulerPorts;
/** @deprecated Use `IndeterminateReason`. */
export type DoubtReason = IndeterminateReason;
/** @deprecated Use `RequestDescription`. */
export type RequestFacts = RequestDescription;
/** @deprecated Use `RequestMetadata`. */
export type RequestTerms = RequestMetadata;
export { deprecatedTextOf as textOf } from "@raftarium/bytes";
