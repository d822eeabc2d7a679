/** The guide above the client form, which is the only place that tells a newcomer what to try next. */
import { richText, spansToText } from "@raftarium/narration";
import { useEffect, useRef, useState } from "react";
import { announce } from "../../state/announcements.ts";
import { useCommands, useSelector, useServices, useStore, useTimeline } from "../../state/hooks.ts";
import { toggleLessons } from "../../state/lesson-navigation.ts";
import { findLostMajority } from "../../state/lost-data.ts";
import { openPanelsStore } from "../../state/open-panels.ts";
import { chooseGuide } from "../../state/ui.ts";
import { TextButton } from "../../ui/button.tsx";
import { RichText } from "../../ui/rich-text.tsx";
import { useSentRequests } from "../client/client-result.tsx";
import { requestLinesOf } from "../what-happened/story-panel.tsx";
import { guideStepOf, type GuideStep } from "./guide-step.ts";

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
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory) && !isBrief;
  // Raft's guarantees do not hold for altered code, or after a majority has lost its data.
  const isAltered = view.violations.length > 0 || view.nodes.some(({ bug }) => bug !== undefined);
  if (isAltered || findLostMajority(view).length > 0) return null;
  if (!isLive) return { text: richText`This is the past. The guide continues when you go live.` };
  // An empty step keeps the form in place.
  if (unavailable !== null || isLoadingHistory || view.nodes.length === 0) return { text: [] };
  return guideStepOf(view, requestLinesOf(story, shown, true), availability.outages);
}

export function Guide() {
  const step = useGuideStep();
  const section = useRef<HTMLElement>(null);
  const [announced] = useState(() => new Set([""]));
  const text = spansToText(step?.text ?? []);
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
  const buttonName = step?.text.find(({ strong }) => strong)?.text;
  useEffect(() => {
    const button = buttonName ? document.querySelector(`[data-control="${buttonName}"]`) : null;
    button?.toggleAttribute("data-suggested", true);
    return () => void button?.toggleAttribute("data-suggested", false);
  }, [buttonName]);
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
