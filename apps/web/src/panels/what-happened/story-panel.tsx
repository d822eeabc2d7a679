/** 'What happened': the latest result, and then one line for each other thing, newest first. */
import { reportedAccountOf, requestLineOf, newestFirst } from "@raftarium/narration";
import type { RequestLine, Story, StoryLine } from "@raftarium/narration";
import { customMachineOf, isFromWebUi } from "@raftarium/observer";
import { memo, useEffect, useRef, useState } from "react";
import {
  useCommands,
  useMediaQuery,
  useServices,
  useStore,
  useTimeline,
} from "../../state/hooks.ts";
import { uiStore } from "../../state/ui.ts";
import { TextButton } from "../../ui/button.tsx";
import { ROVING_FOCUS } from "../../ui/roving-focus.ts";
import { accountOf } from "../client/client-model.ts";
import { Result, useSentRequests, type SentRequests } from "../client/client-result.tsx";
import { RequestItem } from "../client/request-item.tsx";
import { withSavedValue } from "../client/saved-reads.ts";
import { refusalStore } from "../client/use-requests.ts";
import { NoClusterData } from "../no-cluster-data.tsx";
import { invitationOf } from "./invitation.ts";
import { ListSwitch } from "./list-switch.tsx";
import { eventDetailOf, isSuperseded, requestDetailOf } from "./story-detail.ts";
import { StoryItem } from "./story-item.tsx";

/** The number of lines that are shown until the user asks for earlier ones. */
const INITIAL_LINES = 30;

const MemoizedItem = memo(StoryItem);

function requestLinesOf(
  story: Story,
  { view, sent, branchId }: SentRequests,
): readonly RequestLine[] {
  const others = story
    .listedRequests(view)
    .filter(({ requestId }) => !sent.some((own) => own.requestId === requestId));
  return [
    ...sent.map((own) => requestLineOf(view, accountOf(own, view))),
    ...others
      .toReversed()
      .map((other) => withSavedValue(requestLineOf(view, reportedAccountOf(other)), branchId)),
  ];
}

/**
 * Marks the result's place among the lines, if any of them is newer. The result stays above the
 * list, where it would otherwise look like the newest line.
 */
function captionsOf(
  result: RequestLine | undefined,
  lines: readonly StoryLine[],
): ReadonlyMap<StoryLine | undefined, string> {
  if (result === undefined || result.outcome === "waiting") return new Map();
  const newerCount = lines.filter((line) => newestFirst(line, result) < 0).length;
  if (newerCount === 0) return new Map();
  return new Map([
    [lines[0], "After your result, newest first"],
    [lines[newerCount], "Before your result"],
  ]);
}

export function StoryPanel() {
  const { story } = useServices().timeline.recording();
  const shown = useSentRequests();
  const { view, sent } = shown;
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  const isLive = useTimeline((state) => state.live);
  const canAct = useCommands().unavailable === null && isLive && view.nodes.length > 0;
  // On a phone, the steps or a heading would push the result behind the bottom bar.
  const isPhone = useMediaQuery("(max-width: 860px)");
  const [showsAll, setShowsAll] = useState(false);
  const scroller = useRef<HTMLDivElement>(null);
  // A refusal takes the place of the latest request, which then joins the list.
  const resultKey = useStore(refusalStore) ?? sent[0]?.requestId;
  useEffect(() => {
    // A new result is at the top, from which the user may have scrolled away.
    if (resultKey !== undefined) scroller.current?.scrollTo(0, 0);
  }, [resultKey]);
  const events = story.linesAt(view);
  // A fault with a walkthrough is a leader's own decision to step down, and not the user's action.
  const faultId = events.find(({ topic, replay }) => topic === "fault" && !replay)?.id;
  useEffect(() => {
    const isManual = isLive && uiStore.get().autopilotSeed === null;
    if (faultId !== undefined && isManual) scroller.current?.scrollTo(0, 0);
  }, [faultId, isLive]);
  const requests = requestLinesOf(story, shown);
  const result = requests.find(({ id }) => id === resultKey);
  const isResultBrief = isPhone || (result !== undefined && isSuperseded(result, events));
  const lastWrite = requests.find(({ write }) => write);
  const lastWaiting = requests.find(({ outcome }) => outcome === "waiting");
  // A waiting request has no outcome yet, so it is more recent than every event.
  const isPinned = (line: StoryLine): boolean =>
    line === lastWaiting && isFromWebUi({ requestId: line.id });
  const all: readonly (StoryLine | RequestLine)[] = [...requests, ...events];
  const [newest] = all.toSorted(newestFirst);
  const lines = all
    .filter(({ id }) => id !== resultKey)
    .toSorted((a, b) => Number(isPinned(b)) - Number(isPinned(a)) || newestFirst(a, b));
  const captions = captionsOf(
    result,
    lines.filter((line) => !isPinned(line)),
  );
  const invitation =
    canAct &&
    !isLoadingHistory &&
    lastWrite?.outcome === "committed" &&
    invitationOf(view, requests, events);
  return (
    <section className="panel story-panel" aria-labelledby="story-title">
      <h2 className="visually-hidden" id="story-title">
        What happened
      </h2>
      <div className="scrolls" ref={scroller}>
        {result === undefined || isPhone ? null : <p className="pinned">Your latest result</p>}
        <Result {...shown} detail={isResultBrief ? "summary" : "steps"}>
          {canAct && lastWrite === undefined ? (
            <p className="invitation">
              {customMachineOf(view) === undefined ? "Press Put" : "Propose a command"}, and watch
              the leader replicate it. Replay then explains each step.
            </p>
          ) : null}
        </Result>
        {invitation ? <p className="invitation">{invitation}</p> : null}
        {view.nodes.length === 0 ? <NoClusterData /> : null}
        <ol aria-labelledby="story-title" {...ROVING_FOCUS}>
          {lines
            .slice(0, showsAll ? undefined : INITIAL_LINES)
            .map((line) =>
              "outcome" in line ? (
                <RequestItem
                  key={line.id}
                  line={line}
                  caption={captions.get(line)}
                  view={view}
                  tracked={sent.find(({ requestId }) => requestId === line.id)}
                  detail={requestDetailOf(line, lastWrite, newest, events)}
                />
              ) : (
                <MemoizedItem
                  key={line.id}
                  line={line}
                  caption={captions.get(line)}
                  detail={eventDetailOf(line, events)}
                />
              ),
            )}
        </ol>
        {isLoadingHistory ? <p className="empty">Loading earlier events…</p> : null}
        <p className="story-links">
          <ListSwitch to="events">All events</ListSwitch>
          {showsAll || lines.length <= INITIAL_LINES ? null : (
            <TextButton onClick={() => setShowsAll(true)}>Earlier lines</TextButton>
          )}
        </p>
      </div>
    </section>
  );
}
