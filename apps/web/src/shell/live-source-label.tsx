/**
 * Labels the source of a live cluster. For attached nodes, whose hosts have separate clocks, it
 * shows the uncertainty of event ordering.
 */
import type { ClusterView } from "@raftarium/observer";
import { useTimeline } from "../state/hooks.ts";

/**
 * Returns how far apart two events on different nodes must be for their order to be certain, or
 * null if all nodes share one clock.
 */
function orderErrorUs({ nodes }: ClusterView): number | null {
  const errors = nodes.flatMap(({ clockErrorUs }) => clockErrorUs ?? []);
  if (errors.length === 0) return null;
  const [first = 0, second = 0] = errors.toSorted((a, b) => b - a);
  return first + second;
}

/**
 * Formats a duration with at most two significant digits, so that small changes do not make it
 * flicker.
 */
function formatUncertainty(us: number): string {
  return `${Number((us / 1000).toPrecision(us < 1000 ? 1 : 2))} ms`;
}

const ETCD_REPORTS =
  "etcd reports who leads which term, how far each member has come, how much it stores, and its alarms; a " +
  "watch at each member receives changed keys. It reports no messages, votes, timers or entries, so none are shown.";

export default function LiveSourceLabel() {
  const program = useTimeline(({ view }) => view.nodes.find((node) => node.program)?.program);
  const uncertainty = useTimeline(({ view }) => {
    const errorUs = orderErrorUs(view);
    return errorUs === null ? null : formatUncertainty(errorUs);
  });
  if (uncertainty === null) return <strong>Real processes</strong>;
  if (program !== undefined) {
    return (
      <>
        <strong>{program}</strong>
        <span title={ETCD_REPORTS}>, as far as it reports: no messages, no log</span>
      </>
    );
  }
  const explained =
    "Each host has its own clock. Events on different nodes that are closer together than this may have " +
    "happened in the other order, but a message never appears to arrive before it was sent.";
  return (
    <>
      <strong>Attached nodes</strong>
      <span title={explained}>, clock uncertainty {uncertainty}</span>
    </>
  );
}
