/** The guide above the client form, which is the only place that tells a newcomer what to try next. */
import { richText, spansToText } from "@raftarium/narration";
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { announce } from "../../state/announcements.ts";
import { guidanceStore, type Guidance } from "../../state/guide.ts";
import { useCommands, useSelector, useServices, useStore, useTimeline } from "../../state/hooks.ts";
import { toggleLessons } from "../../state/lesson-navigation.ts";
import { findLostMajority } from "../../state/lost-data.ts";
import { openPanelsStore } from "../../state/open-panels.ts";
import { chooseGuide } from "../../state/ui.ts";
import { TextButton } from "../../ui/button.tsx";
import { findControl, highlightControls } from "../../ui/highlight.ts";
import { RichText } from "../../ui/rich-text.tsx";
import { useSentRequests } from "../client/client-result.tsx";
import { requestLinesOf } from "../what-happened/story-panel.tsx";
import { guideStepOf, type GuideStep } from "./guide-step.ts";

/** The run does not show yet whose freeze it is. */
const LOADING: GuideStep = { text: richText`Loading what has happened so far…`, ownsFreeze: true };

/** Returns the current step, or null if the guide has nothing true to say. */
function useGuideStep(): GuideStep | null {
  const { timeline } = useServices();
  const { storyStore, availability } = timeline.recording();
  const story = useStore(storyStore);
  const shown = useSentRequests();
  const { view } = shown;
  const { unavailable } = useCommands();
  const isLive = useTimeline((state) => state.live);
  // The history that a reload fetches may have a write, unless the logs show that nothing has happened.
  const isBrief = useSelector(openPanelsStore, (state) => state.isBrief);
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  // Raft's guarantees do not hold for altered code, or after a majority has lost its data.
  const isAltered = view.violations.length > 0 || view.nodes.some(({ bug }) => bug !== undefined);
  if (isAltered || findLostMajority(view).length > 0) return null;
  if (!isLive) return { text: richText`This is the past. The guide continues when you go live.` };
  if (isLoadingHistory && (!isBrief || view.frozen)) return LOADING;
  // An empty step keeps the form in place.
  if (unavailable !== null || view.nodes.length === 0) return { text: [], ownsFreeze: true };
  const requests = requestLinesOf(story, shown, true);
  return guideStepOf({ view, requests, events: story.linesAt(view), availability });
}

/** Makes the rest of the page follow the step. */
function useGuidance(step: GuideStep | null): void {
  const { button, ownsFreeze, overlap, isLast = false } = step ?? {};
  // Compare by value, because each view creates a new step.
  const json = JSON.stringify({ isLeading: step !== null && !isLast, button, ownsFreeze, overlap });
  useLayoutEffect(() => guidanceStore.set(JSON.parse(json) as Guidance), [json]);
  useLayoutEffect(() => () => guidanceStore.set({}), []);
  useEffect(
    () => (button === undefined ? undefined : highlightControls(() => [findControl(button)])),
    [button],
  );
}

export function Guide() {
  const step = useGuideStep();
  const section = useRef<HTMLElement>(null);
  const [announced] = useState(() => new Set([""]));
  const text = step === null || step === LOADING ? "" : spansToText(step.text);
  const spoken = step?.isLast ? `${text} Continue with the lessons.` : text;
  useEffect(() => {
    // A step counts as announced only once it is spoken, because a newer one may replace it first.
    announce(() => {
      const isNew = !announced.has(spoken);
      announced.add(spoken);
      return isNew ? spoken : "";
    }, "guide");
    return () => announce("", "guide");
  }, [spoken, announced]);
  useGuidance(step);
  if (step === null) return null;
  const dismiss = (): void => {
    // The focus would otherwise leave with the button.
    section.current?.parentElement
      ?.querySelector<HTMLElement>(".client .primary")
      ?.focus({ preventScroll: true });
    chooseGuide(false);
    announce("The guide is hidden. The More menu shows it again.");
  };
  return (
    <section ref={section} className="guide" aria-label="Guide">
      <p>
        <RichText spans={step.text} />
        {step.isLast ? (
          <>
            {" "}
            <TextButton onClick={toggleLessons}>Continue with the lessons</TextButton>
          </>
        ) : null}
      </p>
      <button type="button" aria-label="Hide the guide" title="Hide the guide" onClick={dismiss}>
        ×
      </button>
    </section>
  );
}
