/** The event feed ('What happened'), newest first. Clicking a line seeks to its time. */
import { spansToText, type FeedLine } from "@raftarium/narration";
import { leaderOf, type ClusterView } from "@raftarium/observer";
import { memo, useState, type KeyboardEvent } from "react";
import { TextButton } from "../../ui/button.tsx";
import { lazyComponent } from "../../ui/lazy-component.tsx";
import { Panel } from "../../ui/panel.tsx";
import { RichText } from "../../ui/rich-text.tsx";
import { nextEvent, seekTo } from "../../state/seek.ts";
import { useThrottledView, useSelector, useServices, useTimeline } from "../../state/hooks.ts";
import { SeekableEventLine } from "../moment-line.tsx";
import { openPanelsStore } from "../sheets.ts";
import { NoClusterData } from "../no-cluster-data.tsx";

const FailoverOffer = lazyComponent(() => import("./failover-offer.tsx"));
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

/** The number of lines shown while nothing has happened since the cluster started. */
const BRIEF_LINES = 2;

/** Returns true for the lines that tell how the leader was elected. */
function isMilestone({ routine, nodeIds }: FeedLine, view: ClusterView): boolean {
  return (
    routine !== true &&
    nodeIds.length === 1 &&
    nodeIds[0] === (leaderOf(view)?.nodeId ?? nodeIds[0])
  );
}

function FeedControls(props: Readonly<{ heartbeats: boolean; onToggle: () => void }>) {
  const { heartbeats, onToggle } = props;
  return (
    <p>
      <TextButton
        title="Shows the rule of Raft that decided the selected event or message"
        onClick={() => openPanelsStore.change({ rulesOpen: true })}
      >
        rules
      </TextButton>
      {" · "}
      <TextButton
        title="Lists every client request with its status and outcome"
        onClick={() => openPanelsStore.change({ requestsOpen: true })}
      >
        requests
      </TextButton>
      {" · "}
      <TextButton
        aria-pressed={heartbeats}
        title={heartbeats ? "Hide them" : "Show them"}
        onClick={onToggle}
      >
        {heartbeats ? "heartbeats shown" : "heartbeats hidden"}
      </TextButton>
    </p>
  );
}

export function FeedPanel() {
  const { timeline } = useServices();
  const recording = timeline.recording();
  // Each new cluster view triggers a render, so the feed's lines need no subscription of their own.
  const { view, live } = useThrottledView();
  const lines = recording.lines();
  const untilUs = live ? Infinity : view.timeUs;
  const [heartbeats, setHeartbeats] = useState(false);
  const [all, setAll] = useState(false);
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  const hadFailover = useTimeline(
    ({ connection }) => connection.state === "open" && recording.tape().bands.length > 1,
  );
  const [announcement, setAnnouncement] = useState("");
  const ofKind = lines.filter((line) => heartbeats || line.tone !== "heartbeat");
  const past = ofKind.filter((line) => line.atUs <= untilUs);
  const isBrief = useSelector(openPanelsStore, (state) => state.isBrief);
  const shown = isBrief
    ? past.filter((line) => line.tone !== "quiet" && isMilestone(line, view)).slice(0, BRIEF_LINES)
    : past.slice(0, all ? undefined : INITIAL_LINES);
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
  const controls = isBrief ? null : (
    <FeedControls heartbeats={heartbeats} onToggle={() => setHeartbeats(!heartbeats)} />
  );
  return (
    <Panel name="feed" title="What happened" headerExtra={controls}>
      {hadFailover ? <FailoverOffer /> : null}
      {view.nodes.length === 0 ? (
        <NoClusterData />
      ) : shown.length === 0 && isLoadingHistory ? (
        <p className="empty">Loading earlier events…</p>
      ) : shown.length === 0 ? (
        <p className="empty">
          {live ? "Nothing yet. Send a request, or crash a node." : "Nothing had happened yet."}
        </p>
      ) : (
        <ol
          className="scrolls"
          aria-labelledby="feed-title"
          // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- it scrolls
          tabIndex={0}
          onKeyDown={onKeyDown}
        >
          {shown.map((line) => (
            <Line key={line.id} line={line} showsRule={line === selected} />
          ))}
          {!isBrief && shown.length < past.length ? (
            <li>
              <TextButton onClick={() => setAll(true)}>
                {past.length - shown.length} earlier lines
              </TextButton>
            </li>
          ) : null}
        </ol>
      )}
      {isBrief ? (
        <p className="explanation gestures">
          Click a node, a link or a moving message to inspect it.
        </p>
      ) : null}
      <p className="visually-hidden" role="status">
        {announcement}
      </p>
    </Panel>
  );
}
