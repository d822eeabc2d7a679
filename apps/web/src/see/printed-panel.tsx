/**
 * Lists the lines that the program printed, either around the displayed moment or filtered by a
 * search.
 */
import { useMemo, useState } from "react";
import { TextButton } from "../ui/button.tsx";
import { nodeName } from "../state/node-names.ts";
import { ui } from "../state/ui.ts";
import { usePart, useServices, useTimeline } from "../state/use.ts";
import { firstFrom } from "./beside.ts";
import type { Opened } from "./opened-run.ts";
import { momentWords } from "./words.ts";

const SHOWN = 300;

export function PrintedPanel({ opened }: { readonly opened: Opened }) {
  const { timeline } = useServices();
  const selected = usePart(ui, ({ selectedNodeId }) => selectedNodeId);
  const shownUs = useTimeline(({ soughtUs, nowUs }) => soughtUs ?? nowUs);
  const [typed, setTyped] = useState("");
  /** The number of lines that the user has paged away from the default position. */
  const [shift, setShift] = useState(0);
  const found = useMemo(() => {
    const wanted = typed.toLowerCase();
    return opened.printed.filter(
      ({ nodeId, text }) =>
        (selected === null || nodeId === selected) && text.toLowerCase().includes(wanted),
    );
  }, [opened, selected, typed]);
  const at = firstFrom(found, shownUs + 1) - 1;
  const last = Math.max(0, found.length - SHOWN);
  const from = Math.max(0, Math.min(last, (typed === "" ? at - SHOWN / 2 : 0) + shift));
  const shown = found.slice(from, from + SHOWN);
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
          value={typed}
          onChange={(event) => {
            setTyped(event.target.value);
            setShift(0);
          }}
        />
        <span className="muted">
          {found.length === 1 ? "1 line" : `${found.length} lines`}
          {opened.isCut ? "; later ones are not kept" : ""}
        </span>
      </p>
      {from === 0 ? null : (
        <TextButton onClick={() => setShift(shift - SHOWN)}>{from} earlier lines</TextButton>
      )}
      <ol className="printed">
        {shown.map((printed) => (
          <li
            key={`${printed.source} ${printed.line}`}
            aria-current={found[at] === printed ? "true" : undefined}
          >
            <button
              type="button"
              title={`Line ${printed.line}`}
              onClick={() => timeline.seek(printed.atUs)}
            >
              <time>{momentWords(printed.atUs - opened.run.firstUs)}</time>
              <code>{printed.text}</code>
            </button>
          </li>
        ))}
      </ol>
      {from + shown.length >= found.length ? null : (
        <TextButton onClick={() => setShift(shift + SHOWN)}>
          {found.length - from - shown.length} later lines
        </TextButton>
      )}
    </>
  );
}
