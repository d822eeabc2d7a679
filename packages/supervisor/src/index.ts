/**
 * Spawns, signals and monitors node processes, and leaves no orphans.
 *
 *     const supervisor = createSupervisor({ onChange: (view) => report(view) });
 *     supervisor.add({ nodeId: 1, address, command: process.execPath, args, logFile });
 *     await supervisor.start(1);   // resolves once the node reports that it is listening
 *     await supervisor.crash(1);   // SIGKILL; resolves once the process has exited
 *     await supervisor.close();    // stops all processes within 3 s
 *
 * The nodes never outlive the supervisor's process, however it ends. Each node exits when its
 * standard input closes, and a watchdog process kills any node that is paused or stuck.
 */
export { SupervisorError, type SupervisorErrorCode } from "./errors.ts";
export { freePorts, consecutiveFreePorts, listen, portProblem, requireFreePort } from "./ports.ts";
export {
  createSupervisor,
  START_MS_MAX,
  unknownNode,
  type NodeSpec,
  type ProcessView,
  type Supervisor,
} from "./supervisor.ts";
