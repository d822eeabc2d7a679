/** Describes low-level steps that appear only in traces. The feed reports their results instead. */
import { commandLabelOf, formatList } from "@raftarium/observer";
import { traceOnlyEvent, type ObservationDescribers } from "./feed-event.ts";
import { formatEntryCount } from "./format.ts";
import { richText, strongTerm } from "./spans.ts";

export const detailDescribers: ObservationDescribers = {
  "votes-changed"({ nodeId, body: { term, preVote, granted, rejected } }) {
    const votes = preVote ? "pre-votes" : "votes";
    const grants = granted.length === 0 ? "none granted" : `granted by ${formatList(granted)}`;
    const rejections = rejected.length === 0 ? "" : `, rejected by ${formatList(rejected)}`;
    return traceOnlyEvent(
      nodeId,
      richText`counted ${votes} for ${strongTerm(term)}: ${grants}${rejections}`,
    );
  },
  /** Lists entries as index:term, so 7:3 is the entry at index 7 of term 3. */
  "log-appended"({ nodeId, body: { entries } }) {
    const list = entries.map(
      (entry) =>
        `${entry.index}:${entry.term} ${entry.kind === "no-op" ? "no-op" : commandLabelOf(entry)}`,
    );
    return traceOnlyEvent(nodeId, richText`appended ${list.join(", ")}`);
  },
  "entries-omitted"({ nodeId, body: { runs } }) {
    const list = runs.map(
      ({ firstIndex, count, term }) => `${formatEntryCount(count)} from ${firstIndex}:${term}`,
    );
    return traceOnlyEvent(nodeId, richText`appended ${list.join(", ")}`);
  },
  applied({ nodeId, body: { appliedIndex } }) {
    return traceOnlyEvent(nodeId, richText`applied entries through index ${appliedIndex}`);
  },
};
