/**
 * Lists the lines that the program printed, either around the displayed moment or filtered by a
 * search.
 */
import { pluralize } from "@raftarium/bytes";
import { useMemo, useState } from "react";
import { TextButton } from "../ui/button.tsx";
import { nodeName } from "../state/node-names.ts";
import { uiStore } from "../state/ui.ts";
import { useSelector, useServices, useTimeline } from "../state/hooks.ts";
import { useOutput } from "./context.ts";
import { lowerBound } from "./related-lines.ts";
import type { RunDetails } from "./run-collector.ts";
import { formatRunTime } from "./format.ts";

const PAGE_SIZE = 300;

export function PrintedLinesPanel({ opened }: { readonly opened: RunDetails }) {
  const { timeline } = useServices();
  const [, output] = useOutput();
  const selected = useSelector(uiStore, ({ selectedNodeId }) => selectedNodeId);
  const shownUs = useTimeline(({ seekUs, nowUs }) => seekUs ?? nowUs);
  const [query, setQuery] = useState("");
  /** The offset, in lines, of the displayed page from its default position. */
  const [shift, setShift] = useState(0);
  const found = useMemo(() => {
    const needle = query.toLowerCase();
    return opened.printed.filter(
      ({ nodeId, text }) =>
        (selected === null || nodeId === selected) && text.toLowerCase().includes(needle),
    );
  }, [opened, selected, query]);
  const at = lowerBound(found, shownUs + 1) - 1;
  const last = Math.max(0, found.length - PAGE_SIZE);
  const from = Math.max(0, Math.min(last, (query === "" ? at - PAGE_SIZE / 2 : 0) + shift));
  const shown = found.slice(from, from + PAGE_SIZE);
  return (
    <>
      <p className="printed-search">
        <input
          className="field"
          type="search"
          aria-label="Search what the program printed"
          placeholder={
            selected === null
              ? "Search these lines"
              : `Search the lines of node ${nodeName(selected)}`
          }
          value={query}
          onChange={(event) => {
            setQuery(event.target.value);
            setShift(0);
          }}
        />
        <span className="muted">
          {pluralize(found.length, "line")}
          {opened.isTruncated ? "; later ones are not kept" : ""}
        </span>
      </p>
      {from === 0 ? null : (
        <TextButton onClick={() => setShift(shift - PAGE_SIZE)}>{from} earlier lines</TextButton>
      )}
      <ol className="printed">
        {shown.map((printed) => (
          <li
            key={`${printed.source} ${printed.line}`}
            aria-current={found[at] === printed ? "true" : undefined}
          >
            <button
              type="button"
              title={`Line ${output.formatLine(printed.line, printed.source)}`}
              onClick={() => timeline.seek(printed.atUs)}
            >
              <time>{formatRunTime(printed.atUs - opened.run.firstUs)}</time>
              <code translate="no">{printed.text}</code>
            </button>
          </li>
        ))}
      </ol>
      {from + shown.length >= found.length ? null : (
        <TextButton onClick={() => setShift(shift + PAGE_SIZE)}>
          {found.length - from - shown.length} later lines
        </TextButton>
      )}
    </>
  );
}
