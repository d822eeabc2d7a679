/** The faults that can be injected into one client's connections. */
import type { ClientFault } from "@raftarium/observer";

/** A lasting fault, `reset` to reset the open connections once, or `restore` to end the fault. */
export type ClientFaultAction = ClientFault | "reset" | "restore";

/** The description of each fault, in which `%` stands for the client. */
export const CLIENT_FAULT_DESCRIPTIONS: Readonly<Record<ClientFaultAction, string>> = {
  cut: "cut off %",
  refuse: "refuse the connections of %",
  reset: "reset the connections of %",
  "hold-responses": "hold the responses to %",
  "hold-watches": "hold the watch requests of %",
  "lose-response": "lose the response to the next write of %",
  "lose-txn-response": "lose the response to the next transaction of %",
  restore: "restore the connections of %",
};
