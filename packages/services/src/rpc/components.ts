/** The classes and functions that the services take from their host, so that a simulation can replace them. */
import { Lessor, Watches, WatchStream, abandonEntry, waitUntilFirst } from "@raftarium/kv";
import { CooperativeScheduler, RequestDispatcher, confirmLeadership } from "@raftarium/node";

/** Do not add to this list: tools/mutants/overlay.ts plants a bug in any file without it. */
export const SERVICE_COMPONENTS = {
  Lessor,
  Watches,
  WatchStream,
  waitUntilFirst,
  abandonEntry,
  confirmLeadership,
  RequestDispatcher,
  CooperativeScheduler,
} as const;

export type ServiceComponents = typeof SERVICE_COMPONENTS;
