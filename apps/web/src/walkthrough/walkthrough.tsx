/**
 * Steps through the decisions behind one line of the story. It covers the page and draws its own
 * stage, so the timeline and the panels stay as the user left them.
 */
import type { Walkthrough as Steps, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { messageOf } from "../commands/types.ts";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { walkthroughStore, type ReplayedLine } from "../state/walkthrough.ts";
import { Button } from "../ui/button.tsx";
import { ErrorBoundary } from "../ui/error-boundary.tsx";
import { Evidence } from "./evidence.tsx";
import { loadWalkthrough } from "./load.ts";
import { StepStage } from "./step-stage.tsx";
import { useSteps, type StepControls } from "./use-steps.ts";
import "./walkthrough.css";

/** Returns the line's steps, or null while they load. Playback of the past waits meanwhile. */
function useWalkthrough({ subject }: ReplayedLine): Steps | null {
  const { timeline } = useServices();
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  const [loaded, setLoaded] = useState<Steps | null>(null);
  useEffect(() => {
    if (isLoadingHistory || loaded !== null) return undefined;
    const loading = new AbortController();
    loadWalkthrough(timeline, subject, loading.signal).then(setLoaded, (error: unknown) => {
      if (!loading.signal.aborted) setLoaded({ steps: [], missing: [messageOf(error)] });
    });
    return () => loading.abort();
  }, [timeline, subject, isLoadingHistory, loaded]);
  useEffect(() => {
    if (!timeline.getState().playing) return undefined;
    timeline.pause();
    return () => timeline.play();
  }, [timeline]);
  return loaded;
}

/** Closes the walkthrough and focuses its line, which may have moved or collapsed meanwhile. */
function close({ id }: ReplayedLine): void {
  flushSync(() => walkthroughStore.change({ line: null }));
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
      {steps.map(({ title }, at) => (
        <li key={at} aria-current={at === position ? "step" : undefined}>
          <button type="button" tabIndex={at === position ? 0 : -1} onClick={() => goTo(at)}>
            <span>{at + 1}.</span> {title}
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
  const controls = useSteps(steps.length, () => close(line));
  const step = steps[controls.position];
  const placeholder =
    loaded === null ? "Reading the recording…" : "No decision is recorded for this line.";
  const isAtEnd = controls.position >= steps.length - 1;
  return (
    <main className="walkthrough">
      <section aria-label="Walkthrough" data-code={isCodeOpen ? "" : undefined}>
        <header className="top">
          <h1 className="wordmark">Raftarium</h1>
          <p className="step-sentence" role="status">
            {step?.sentence ?? placeholder}
          </p>
        </header>
        <Controls {...controls} steps={steps} onClose={() => close(line)} />
        <div className="stage-area">
          <ErrorBoundary>
            {step && <StepStage steps={steps} position={controls.position} />}
          </ErrorBoundary>
        </div>
        <div className="step-side scrolls">
          <h2>{line.title}</h2>
          <p className="muted skipped">
            Unrelated messages and events between these steps are skipped.
          </p>
          {missing.length > 0 ? <p className="missing-steps">{missing.join(" ")}</p> : null}
          <StepList {...controls} steps={steps} />
          {step?.meanwhile ? <p className="line-note">{step.meanwhile}</p> : null}
          {isAtEnd && line.note !== "" ? <p className="line-note">{line.note}</p> : null}
          {step && <Evidence {...step} />}
        </div>
      </section>
    </main>
  );
}
