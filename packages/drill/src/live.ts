/** Reports findings about the client programs that users connect to a running playground. */
import { dropOldest, type ClientFinding } from "@raftarium/observer";
import type { ClientModel } from "./client.ts";
import { RECOVERY_TIMEOUT_US, isDue, type Concern, type WaitPolicy } from "./concern.ts";
import type { ClientDefectDetector } from "./detector.ts";

const WAIT_POLICY: WaitPolicy = { recoveryUs: RECOVERY_TIMEOUT_US, known: new Set() };
const REPORTED_MAX = 256;

/**
 * Returns a function that yields the findings that have become due since its last call. Each defect
 * of a client is reported once.
 *
 * @param isRunning returns true if the process with this id is running and is not suspended.
 */
export function createLiveFindings(
  detector: ClientDefectDetector,
  isRunning: (pid: number) => boolean,
): () => readonly ClientFinding[] {
  const reported = new Set<string>();

  /**
   * Returns true if the client has been running since the concern arose. A client without a known
   * pid shares its id with later runs of the program, so it must have kept a connection open since
   * then.
   */
  function isPresent({ identity, traffic }: ClientModel, { kind, atUs }: Concern): boolean {
    const pid = identity?.pid ?? 0;
    if (pid !== 0) return isRunning(pid);
    // A gap between a read and a watch, or a second watch, may come from two separate commands.
    return (
      kind !== "events-skipped" && !kind.startsWith("resource-") && traffic.isConnectedSince(atUs)
    );
  }

  function findingsOf(client: ClientModel): ClientFinding[] {
    const findings: ClientFinding[] = [];
    for (const concern of client.concerns(WAIT_POLICY).filter(isDue)) {
      concern.dismiss();
      const id = `${client.id} ${concern.id}`;
      if (concern.doubt !== null || reported.has(id)) continue;
      if (concern.timeoutUs > 0 && !isPresent(client, concern)) continue;
      reported.add(id);
      dropOldest(reported, REPORTED_MAX);
      findings.push(client.findingOf(concern));
    }
    return findings;
  }

  return () => detector.clients().flatMap(findingsOf);
}
