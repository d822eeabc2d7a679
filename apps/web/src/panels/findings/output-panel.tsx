/** Shows what the program under test printed before and after the displayed moment. */
import type { ClusterView } from "@raftarium/observer";
import { createChunkLoader } from "@raftarium/recording";
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useServices, useTimeline } from "../../state/hooks.ts";
import type { UiRecording } from "../../state/recording.ts";
import { wait } from "../../base/wait.ts";
import { SeekableEventLine } from "../moment-line.tsx";
import "./findings.css";

type Lines = NonNullable<ClusterView["output"]>;

/**
 * Time is divided into windows of this length. The lines after the displayed moment are reloaded
 * when that moment moves into another window.
 */
const WINDOW_US = 10_000_000;
const LOOKAHEAD_US = 60_000_000;
const LATER_LINES_MAX = 50;
const POLL_MS = 20;
const NONE: Lines = [];

async function readOutput(
  recording: UiRecording,
  fromUs: number,
  signal: AbortSignal,
): Promise<Lines> {
  const open = createChunkLoader();
  const lines: Lines[number][] = [];
  for (const stored of recording.between(fromUs, fromUs + LOOKAHEAD_US)) {
    while (open(stored) === null && !signal.aborted) await wait(POLL_MS);
    if (signal.aborted) break;
    for (const { body, timeUs } of open(stored)?.observations ?? []) {
      if (body.kind === "program-output") lines.push({ ...body, atUs: timeUs });
    }
  }
  return lines;
}

/** Returns the first lines after `shownUs`, which the view of that moment does not contain. */
function useLaterLines(shownUs: number | null): Lines {
  const recording = useServices().timeline.recording();
  const [lines, setLines] = useState(NONE);
  const fromUs = shownUs === null ? null : shownUs - (shownUs % WINDOW_US);
  useEffect(() => {
    if (fromUs === null) return undefined;
    const loading = new AbortController();
    const { signal } = loading;
    void readOutput(recording, fromUs, signal).then((read) => signal.aborted || setLines(read));
    return () => loading.abort();
  }, [recording, fromUs]);
  if (shownUs === null) return NONE;
  return lines.filter(({ atUs }) => atUs > shownUs).slice(0, LATER_LINES_MAX);
}

function renderLines(lines: Lines, className: string) {
  return lines.map(({ atUs, stream, text }, at) => (
    <SeekableEventLine key={at} atUs={atUs} className={className} tabIndex={-1}>
      {stream === "stderr" ? <span className="muted">stderr </span> : null}
      {text}
    </SeekableEventLine>
  ));
}

export default function OutputPanel() {
  const earlier = useTimeline(({ view }) => view.output ?? NONE);
  const later = useLaterLines(useTimeline(({ seekUs }) => seekUs));
  const list = useRef<HTMLOListElement>(null);
  const marker = useRef<HTMLLIElement>(null);
  // Keep the displayed moment in the middle of the list.
  useLayoutEffect(() => {
    if (list.current === null || marker.current === null) return;
    list.current.scrollTop = marker.current.offsetTop - list.current.clientHeight / 2;
  });
  return (
    <ol
      ref={list}
      className="program-output scrolls"
      translate="no"
      aria-label="Printed lines"
      tabIndex={0}
    >
      {renderLines(earlier, "")}
      <li ref={marker} className="shown-moment panel-title">
        this moment
      </li>
      {renderLines(later, "quiet")}
    </ol>
  );
}
