/**
 * Bundles the cause checks (see monitor.ts), which the simulated environment calls via a monitor.
 */
import type { CauseChecks } from "@raftarium/sim-environment/checks/monitor";
import { monitorCore } from "./core-checks.ts";
import { monitorNode } from "./node-checks.ts";
import { checkRecovery } from "./recovery-check.ts";
import { monitorSnapshots } from "./snapshot-checks.ts";

export const CAUSE_CHECKS: CauseChecks = {
  monitorCore,
  monitorNode,
  monitorSnapshots,
  checkRecovery,
};
