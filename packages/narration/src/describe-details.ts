/** Describes low-level steps that appear only in traces. The feed reports their results instead. */
import { formatList } from "@raftarium/observer";
import { detail, type Describers } from "./feed-event.ts";
import { richText, strongTerm } from "./spans.ts";

export const detailDescribers: Describers = {
  "votes-changed"({ nodeId, body: { term, preVote, granted, rejected } }) {
    const votes = preVote ? "pre-votes" : "votes";
    const refused = rejected.length === 0 ? "" : `, refused by ${formatList(rejected)}`;
    const from = granted.length === 0 ? `no ${votes}` : `the ${votes} of ${formatList(granted)}`;
    return detail(nodeId, richText`has ${from} for ${strongTerm(term)}${refused}`);
  },
  /** Lists entries as index:term, so 7:3 is the entry at index 7 of term 3. */
  "log-appended"({ nodeId, body: { entries } }) {
    const list = entries.map(({ index, term, description }) => `${index}:${term} ${description}`);
    return detail(nodeId, richText`appended ${list.join(", ")}`);
  },
  "entries-omitted"({ nodeId, body: { runs } }) {
    const list = runs.map(({ firstIndex, count, term }) => `${count} from ${firstIndex}:${term}`);
    return detail(nodeId, richText`appended ${list.join(", ")}`);
  },
  applied({ nodeId, body: { appliedIndex } }) {
    return detail(nodeId, richText`applied all through index ${appliedIndex}`);
  },
};
