/**
 * The right column, which holds the lessons, client, pending events, inspector, event feed and
 * network panels.
 */
import { customMachineOf, isAttached } from "@raftarium/observer";
import { Activity } from "react";
import { challengeNavigation } from "../state/challenge-navigation.ts";
import { useDirectedView, useIsDirected } from "../state/direction.ts";
import { IS_IN_IFRAME, SMALL_FRAME_QUERY } from "../state/framed.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { useMediaQuery, useSelector, useServices, useStore, useTimeline } from "../state/hooks.ts";
import { ClientPanel } from "../panels/client/client-panel.tsx";
import { Result } from "../panels/client/client-result.tsx";
import { useRequestsReset } from "../panels/client/use-requests.ts";
import { Guide } from "../panels/guide/guide.tsx";
import { LazyPendingEventsPanel } from "../panels/pending-events/lazy-panel.tsx";
import { StoryPanel } from "../panels/what-happened/story-panel.tsx";
import { Inspector } from "../panels/inspector/inspector.tsx";
import { openPanelsStore } from "../state/open-panels.ts";
import { uiStore } from "../state/ui.ts";
import { Settings } from "./settings.tsx";

const ConnectPanel = lazyComponent(() => import("../panels/connect/connect-panel.tsx"));
const FeedPanel = lazyComponent(() => import("../panels/what-happened/feed-panel.tsx"));
const FindingsPanel = lazyComponent(() => import("../panels/findings/findings-panel.tsx"));
const MachinePanel = lazyComponent(() => import("../panels/client/machine-panel.tsx"));
const RequestsPanel = lazyComponent(() => import("../panels/requests/requests-panel.tsx"));
const RulesPanel = lazyComponent(() => import("../rules/rules-panel.tsx"));
const Challenges = lazyComponent(() => import("../challenges/challenges.tsx"));
const Lessons = lazyComponent(() => import("../lessons/lessons.tsx"));

/** Loads the panel of the lesson or challenge that the URL names. Returns null if none is needed. */
export function preloadGuide(): Promise<unknown> | null {
  if (lessonNavigation.get().shown === "lesson") return Lessons.preload();
  return challengeNavigation.get().shown === "challenge" ? Challenges.preload() : null;
}

/** Renders the client form that suits the cluster's state machine. */
function ClientForm({ isBrief }: { readonly isBrief: boolean }) {
  const isCustom = useTimeline(({ view }) => customMachineOf(view) !== undefined);
  // Until a node has started, it is unknown which state machine the nodes run.
  const hasNoneStarted = useTimeline(
    ({ view: { nodes } }) =>
      nodes.some(({ health }) => health === "crashed") &&
      nodes.every((node) => !node.known && !isAttached(node)),
  );
  if (hasNoneStarted)
    return <p className="panel muted">No node has started. Fix the error, and start over.</p>;
  const Form = isCustom ? MachinePanel : ClientPanel;
  return (
    <Form>
      <Result isBrief={isBrief} />
    </Form>
  );
}

export function SidePanels() {
  const { findingsOpen, connectOpen, list, rulesOpen } = useStore(openPanelsStore);
  useRequestsReset();
  const { shown } = useStore(lessonNavigation);
  const challenge = useStore(challengeNavigation);
  const view = useDirectedView();
  const isSlide = useMediaQuery(SMALL_FRAME_QUERY) && IS_IN_IFRAME;
  const showsStory = view === null && list === "story" && !rulesOpen && !isSlide;
  const hasGuide = useSelector(uiStore, (state) => state.hasGuide);
  const isRecording = useServices().source.commands.unavailable !== null;
  const isTaught = useIsDirected() || shown !== "nothing" || challenge.shown !== "nothing";
  const showsGuide = hasGuide && !isRecording && !isTaught && !isSlide && !findingsOpen;
  // The client panel is hidden instead of unmounted, so that it keeps its input.
  const client = (
    <Activity mode={findingsOpen && view === null ? "hidden" : "visible"}>
      <ClientForm isBrief={!showsStory} />
    </Activity>
  );
  const opened = (
    <>
      <Settings place="side" />
      {findingsOpen ? <FindingsPanel /> : null}
    </>
  );
  const rules = rulesOpen ? <RulesPanel /> : null;
  return (
    <>
      {shown !== "nothing" ? <Lessons /> : challenge.shown === "nothing" ? null : <Challenges />}
      {view === null ? opened : null}
      {showsGuide ? <Guide /> : null}
      {client}
      {view === null ? (
        <>
          <LazyPendingEventsPanel />
          {rules}
          {findingsOpen ? null : connectOpen ? (
            <ConnectPanel />
          ) : shown === "nothing" ? (
            <Inspector />
          ) : null}
          {showsStory ? <StoryPanel /> : list === "requests" ? <RequestsPanel /> : <FeedPanel />}
        </>
      ) : (
        <div className="drawer scrolls">
          {opened}
          {view.controls.includes("pending") ? <LazyPendingEventsPanel /> : null}
          {rules ?? (view.controls.includes("inspector") ? <Inspector /> : null)}
        </div>
      )}
    </>
  );
}
