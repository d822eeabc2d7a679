/** The detailed events ('All events'), newest first. Clicking a line seeks to its time. */
import { spansToText, type FeedLine } from "@raftarium/narration";
import { memo, useState, type KeyboardEvent } from "react";
import { Button, TextButton } from "../../ui/button.tsx";
import { lazyComponent } from "../../ui/lazy-component.tsx";
import { Panel } from "../../ui/panel.tsx";
import { RichText } from "../../ui/rich-text.tsx";
import { nextEvent, seekTo } from "../../state/seek.ts";
import { useThrottledView, useSelector, useServices, useTimeline } from "../../state/hooks.ts";
import { SeekableEventLine } from "../moment-line.tsx";
import { openPanelsStore } from "../../state/open-panels.ts";
import { NoClusterData } from "../no-cluster-data.tsx";
import { ListSwitch } from "./list-switch.tsx";

const EventRule = lazyComponent(() => import("../../rules/event-rule.tsx"));

const Line = memo(function Line(props: Readonly<{ line: FeedLine; showsRule: boolean }>) {
  const { line, showsRule } = props;
  return (
    <SeekableEventLine atUs={line.atUs} className={line.tone} tabIndex={-1}>
      <RichText spans={line.words} glossary="pointer" />
      {line.count > 1 ? <span className="times"> × {line.count}</span> : null}
      {showsRule ? <EventRule atUs={line.atUs} /> : null}
    </SeekableEventLine>
  );
});

/** The number of lines that the event feed shows until the user asks for earlier ones. */
const INITIAL_LINES = 120;

function FeedControls(props: Readonly<{ heartbeats: boolean; onToggle: () => void }>) {
  return (
    <p className="action-row">
      <Button
        title="Shows the rule of Raft that decided the selected event or message"
        onClick={() => openPanelsStore.change({ rulesOpen: true })}
      >
        Rules
      </Button>
      <Button
        title="Lists every client request with its status and outcome"
        onClick={() => openPanelsStore.change({ list: "requests" })}
      >
        Requests
      </Button>
      <label>
        <input type="checkbox" checked={props.heartbeats} onChange={props.onToggle} /> Heartbeats
      </label>
    </p>
  );
}

export default function FeedPanel() {
  const { timeline } = useServices();
  const recording = timeline.recording();
  // Each new cluster view triggers a render, so the feed's lines need no subscription of their own.
  const { view, live } = useThrottledView();
  const lines = recording.lines();
  const untilUs = live ? Infinity : view.timeUs;
  const [heartbeats, setHeartbeats] = useState(false);
  const [all, setAll] = useState(false);
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  const [announcement, setAnnouncement] = useState("");
  const ofKind = lines.filter((line) => heartbeats || line.tone !== "heartbeat");
  const past = ofKind.filter((line) => line.atUs <= untilUs);
  const shown = past.slice(0, all ? undefined : INITIAL_LINES);
  const isRulesOpen = useSelector(openPanelsStore, (state) => state.rulesOpen);
  const seekUs = useTimeline((state) => (isRulesOpen && !state.playing ? state.seekUs : null));
  const selected = shown.find(({ atUs }) => atUs === seekUs);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "ArrowUp" && event.key !== "ArrowDown") return;
    event.preventDefault();
    const line = nextEvent(timeline, ofKind, event.key === "ArrowUp");
    if (line === null) return;
    seekTo(timeline, line.atUs);
    setAnnouncement(spansToText(line.words));
  };
  return (
    <Panel
      name="feed"
      title="What happened"
      headerExtra={<ListSwitch to="story">Summary</ListSwitch>}
    >
      <FeedControls heartbeats={heartbeats} onToggle={() => setHeartbeats(!heartbeats)} />
      {view.nodes.length === 0 ? (
        <NoClusterData />
      ) : shown.length === 0 && isLoadingHistory ? (
        <p className="empty">Loading earlier events…</p>
      ) : shown.length === 0 ? (
        <p className="empty">
          {live ? "Nothing yet. Send a request, or crash a node." : "Nothing had happened yet."}
        </p>
      ) : (
        <ol className="scrolls" aria-labelledby="feed-title" tabIndex={0} onKeyDown={onKeyDown}>
          {shown.map((line) => (
            <Line key={line.id} line={line} showsRule={line === selected} />
          ))}
          {shown.length < past.length ? (
            <li>
              <TextButton onClick={() => setAll(true)}>
                {past.length - shown.length} earlier lines
              </TextButton>
            </li>
          ) : null}
        </ol>
      )}
      <p className="visually-hidden" role="status">
        {announcement}
      </p>
    </Panel>
  );
}
