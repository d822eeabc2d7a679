/** Detects that a node's event loop is short of CPU time. */

/** The shortest period over which the utilization is measured. */
const SAMPLE_MS = 100;
/**
 * On shared cores, a saturated loop stays well below 1, because its wait for a core after a wake-up
 * counts as idle time.
 */
const UTILIZATION_MIN = 0.7;

/** Returns a function that says whether the event loop was saturated during the last sample. */
export function createSaturationCheck(): () => boolean {
  let start = performance.eventLoopUtilization();
  let startMs = performance.now();
  let isSaturated = false;
  return () => {
    if (performance.now() - startMs >= SAMPLE_MS) {
      isSaturated = performance.eventLoopUtilization(start).utilization >= UTILIZATION_MIN;
      start = performance.eventLoopUtilization();
      startMs = performance.now();
    }
    return isSaturated;
  };
}
