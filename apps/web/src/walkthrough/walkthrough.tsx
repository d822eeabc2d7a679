/**
 * Steps through the decisions behind one line of the story. It covers the page and draws its own
 * stage, so the timeline and the panels stay as the user left them.
 */
import { positionOf } from "@raftarium/lessons/walkthrough";
import type { Walkthrough as Steps, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { messageOf } from "../commands/types.ts";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { walkthroughStore, type ReplayedLine } from "../state/walkthrough.ts";
import { Button } from "../ui/button.tsx";
import { ErrorBoundary } from "../ui/error-boundary.tsx";
import { GlossaryText } from "../ui/glossary-text.tsx";
import { markLiterals } from "../ui/literals.tsx";
import { Notices } from "../ui/notices.tsx";
import { Evidence } from "./evidence.tsx";
import { lastStepUs, loadWalkthrough } from "./load.ts";
import { ShareSteps } from "./share-steps.tsx";
import { StepStage } from "./step-stage.tsx";
import { useSteps, type StepControls } from "./use-steps.ts";
import "./walkthrough.css";

const RELOAD_US = 250_000;

/** Returns the line's steps, or null while they load. Playback of the past waits meanwhile. */
function useWalkthrough({ subject }: ReplayedLine): Steps | null {
  const { timeline } = useServices();
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  const [loaded, setLoaded] = useState<(Steps & { readonly untilUs: number }) | null>(null);
  // The last steps of a line that has just ended are still to come, so it is loaded again.
  const isGrowing = loaded !== null && loaded.untilUs < (lastStepUs(subject) ?? 0);
  const isOutdated = useTimeline(
    () => isGrowing && timeline.recording().lastUs() > loaded.untilUs + RELOAD_US,
  );
  useEffect(() => {
    if (isLoadingHistory || (loaded !== null && !isOutdated)) return undefined;
    const loading = new AbortController();
    const untilUs = timeline.recording().lastUs();
    const show = (steps: Steps): void => {
      if (!loading.signal.aborted) setLoaded({ ...steps, untilUs });
    };
    loadWalkthrough(timeline, subject, loading.signal).then(show, (error: unknown) =>
      show({ steps: [], missing: [messageOf(error)] }),
    );
    return () => loading.abort();
  }, [timeline, subject, isLoadingHistory, loaded, isOutdated]);
  useEffect(() => {
    if (!timeline.getState().playing) return undefined;
    timeline.pause();
    return () => timeline.play();
  }, [timeline]);
  return loaded;
}

const close = (): void => walkthroughStore.change({ line: null });

/** Focuses a line, which may have moved or collapsed while its walkthrough was open. */
function focusLine(id: string): void {
  const line = document.querySelector<HTMLElement>(`[data-line="${CSS.escape(id)}"]`);
  (line?.querySelector<HTMLElement>(".replay") ?? line)?.focus();
}

interface StepsProps extends StepControls {
  readonly steps: readonly WalkthroughStep[];
}

function Controls(props: StepsProps & { readonly onClose: () => void }) {
  const { steps, position, isPlaying, goTo, togglePlay, onClose } = props;
  const isLive = useTimeline(({ live, connection }) => live && connection.state !== "recorded");
  const isFrozen = useTimeline(({ view }) => view.frozen);
  const next = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => next.current?.focus(), []);
  return (
    <div className="step-controls">
      <Button
        aria-disabled={position === 0}
        title="← or Page Up"
        onClick={() => goTo(position - 1)}
      >
        Previous
      </Button>
      <Button
        ref={next}
        className="primary"
        aria-disabled={position >= steps.length - 1}
        title="→ or Page Down"
        onClick={() => goTo(position + 1)}
      >
        Next
      </Button>
      <Button className="play-steps" aria-disabled={steps.length < 2} onClick={togglePlay}>
        {isPlaying ? "Pause" : "Play"}
      </Button>
      <p>{steps.length > 0 ? `Step ${position + 1} of ${steps.length}` : ""}</p>
      <p className="muted">
        {isLive ? `The live cluster ${isFrozen ? "stays frozen" : "keeps running"}.` : ""}
      </p>
      <Button title="Escape" onClick={onClose}>
        {isLive ? "Back to live" : "Back"}
      </Button>
    </div>
  );
}

function StepList({ steps, position, goTo }: StepsProps) {
  const list = useRef<HTMLOListElement>(null);
  // The list shrinks when the evidence grows, which must not hide the current step.
  useEffect(() => {
    const observer = new ResizeObserver(() => {
      const item = list.current?.children[position];
      if (!(item instanceof HTMLElement) || list.current === null) return;
      list.current.scrollTop = item.offsetTop - (list.current.clientHeight - item.offsetHeight) / 2;
    });
    observer.observe(list.current!);
    return () => observer.disconnect();
  }, [position]);
  return (
    <ol ref={list} className="scrolls" aria-label="Steps">
      {steps.map(({ title, isBroken, failedInvariant }, at) => (
        <li key={at} aria-current={at === position ? "step" : undefined}>
          <button type="button" tabIndex={at === position ? 0 : -1} onClick={() => goTo(at)}>
            <span>{at + 1}.</span>{" "}
            <span>
              {markLiterals(title)}
              {isBroken ? <b className="broken"> This breaks a rule.</b> : null}
              {failedInvariant === undefined ? null : (
                <b className="broken"> The check failed here.</b>
              )}
            </span>
          </button>
        </li>
      ))}
    </ol>
  );
}

export default function Walkthrough({ line }: { readonly line: ReplayedLine }) {
  const loaded = useWalkthrough(line);
  const { steps = [], missing = [] } = loaded ?? {};
  const { isCodeOpen } = useStore(walkthroughStore);
  const [inspectedId, inspect] = useState<number | null>(null);
  const causeAt = line.cause && positionOf(line.cause, steps);
  const failedAt = steps.findIndex(({ failedInvariant }) => failedInvariant !== undefined);
  const controls = useSteps(
    steps.length,
    causeAt ?? Math.max(0, failedAt),
    inspectedId === null ? close : () => inspect(null),
  );
  useEffect(() => () => focusLine(line.id), [line.id]);
  const step = steps[controls.position];
  const placeholder =
    loaded === null ? "Reading the recording…" : "No decision is recorded for this line.";
  const hasLineNote = controls.position === (causeAt ?? Math.max(0, steps.length - 1));
  const notes = [step?.meanwhile, step?.note, hasLineNote && line.note].filter(Boolean).join(" ");
  return (
    <main className="walkthrough">
      <section aria-label="Walkthrough" data-code={isCodeOpen ? "" : undefined}>
        <header className="top">
          <h1 className="wordmark">Raftarium</h1>
          <p className="step-sentence" role="status">
            <GlossaryText key={step?.sentence}>{step?.sentence ?? placeholder}</GlossaryText>
          </p>
          <div className="controls">
            <ShareSteps steps={steps} position={controls.position} />
          </div>
        </header>
        <Controls {...controls} steps={steps} onClose={close} />
        <div className="stage-area">
          <ErrorBoundary>
            {step && (
              <StepStage
                steps={steps}
                position={controls.position}
                inspectedId={inspectedId}
                onInspect={inspect}
              />
            )}
          </ErrorBoundary>
        </div>
        <div className="step-side scrolls">
          <h2>{markLiterals(line.title)}</h2>
          <p className="muted skipped">
            Unrelated events are skipped. Select a node to see its state.
          </p>
          {missing.length > 0 ? <p className="missing-steps">{missing.join(" ")}</p> : null}
          <StepList {...controls} steps={steps} />
          {notes === "" ? null : (
            <p key={notes} className="line-note">
              <GlossaryText>{notes}</GlossaryText>
            </p>
          )}
          {step && <Evidence {...step} />}
        </div>
        <Notices />
      </section>
    </main>
  );
}
