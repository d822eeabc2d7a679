/**
 * The 'Due next' panel. While the cluster is frozen, it lists pending messages and timers in order
 * and lets the user step through them.
 */
import type { Step } from "@raftarium/faults";
import { dueOf, RUN_CONDITIONS, type Due, type RunCondition } from "@raftarium/observer";
import { dueText } from "@raftarium/narration";
import { useEffect, useRef, useState } from "react";
import { actionRecorder } from "../../commands/action-recorder.ts";
import { Button, TextButton } from "../../ui/button.tsx";
import { reportResult } from "../../ui/notices.tsx";
import { Panel } from "../../ui/panel.tsx";
import { stepsFor } from "../../stage/message-popover.tsx";
import { useCommands, useTimeline } from "../../state/hooks.ts";
import { lessonNavigation } from "../../state/lesson-navigation.ts";
import { useShortcuts } from "../../ui/shortcuts.ts";

const CONDITIONS: Record<RunCondition, string> = {
  leader: "another node leads",
  commit: "an entry is committed",
  log: "a log changes",
  violation: "an invariant is violated",
};

/** Maximum number of listed events. Later ones appear as earlier ones are processed. */
const SHOWN_MAX = 40;

/** Formats the time until an event, such as "+41 ms". Returns an empty string if it is due now. */
function formatTimeLeft(leftUs: number | null): string {
  if (leftUs === null) return "on hold";
  return leftUs < 500 ? "" : `+${Math.round(leftUs / 1000)} ms`;
}

/** Returns the step actions that the user can apply to a pending event, each with its label. */
function choicesOf(due: Due): readonly (readonly [name: string, step: Step])[] {
  if (due.kind === "timer") {
    return [["now", { what: "fire-timer", nodeId: due.node.nodeId }]];
  }
  return stepsFor(due.flight).map((step) => [step.what, step]);
}

interface RowProps {
  readonly due: Due;
  readonly isNext: boolean;
  readonly isOpen: boolean;
  readonly onOpen: (key: string) => void;
  readonly onStep: (step: Step) => void;
}

function Row({ due, isNext, isOpen, onOpen, onStep }: RowProps) {
  const text = dueText(due);
  return (
    <li className={isNext ? "next" : undefined}>
      <kbd aria-hidden="true">{isNext ? "N" : ""}</kbd>
      {/* The label starts with "Due: ", because button names that start with "Node " identify the nodes in the cluster diagram. */}
      <button
        type="button"
        aria-label={`Due: ${text}`}
        aria-expanded={isOpen}
        onClick={() => onOpen(keyOf(due))}
      >
        {text}
      </button>
      <span className="wait">{formatTimeLeft(due.leftUs)}</span>
      {isOpen ? (
        <span className="choices" role="group" aria-label={text}>
          {choicesOf(due).map(([name, step]) => (
            <TextButton key={name} onClick={() => onStep(step)}>
              {name}
            </TextButton>
          ))}
        </span>
      ) : null}
    </li>
  );
}

function keyOf(due: Due): string {
  return due.kind === "timer" ? `timer ${due.node.nodeId}` : due.flight.key;
}

function PendingEvents() {
  const commands = useCommands();
  const view = useTimeline((state) => state.view);
  const stepping = useStepping();
  const due = dueOf(view);
  // The selected event's row is expanded while that event is pending. Otherwise the first row is
  // expanded.
  const [chosen, setChosen] = useState("");
  const isChosen = due.some((each) => keyOf(each) === chosen);
  const list = useRef<HTMLOListElement>(null);
  const onStep = (step: Step) => {
    reportResult(commands.act({ kind: "step", step }));
    // The clicked button disappears with its row, so move the focus to the list.
    list.current?.focus();
  };
  const controls = (
    <>
      {stepping.isRunning ? (
        <TextButton onClick={stepping.stop}>stop here</TextButton>
      ) : (
        <select
          className="text-button"
          aria-label="Run until"
          value=""
          onChange={(event) => stepping.runUntil(event.target.value as RunCondition)}
        >
          <option value="" disabled hidden>
            run until…
          </option>
          {RUN_CONDITIONS.map((condition) => (
            <option key={condition} value={condition}>
              {CONDITIONS[condition]}
            </option>
          ))}
        </select>
      )}
      <Button
        className="primary"
        aria-label="Step"
        data-control="Step"
        aria-keyshortcuts="N"
        title="The earliest thing happens. Key N; held down, it walks."
        aria-disabled={due.length === 0}
        onClick={stepping.next}
      >
        Step
      </Button>
    </>
  );
  return (
    <Panel name="due" title="Due next" headerExtra={controls}>
      {due.length === 0 ? (
        <p className="empty">Nothing waits: no node runs.</p>
      ) : (
        // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- it scrolls
        <ol ref={list} className="scrolls" aria-labelledby="due-title" tabIndex={0}>
          {due.slice(0, SHOWN_MAX).map((each, at) => (
            <Row
              key={keyOf(each)}
              due={each}
              isNext={at === 0 && each.leftUs !== null}
              isOpen={isChosen ? keyOf(each) === chosen : at === 0}
              onOpen={setChosen}
              onStep={onStep}
            />
          ))}
        </ol>
      )}
    </Panel>
  );
}

export function DuePanel() {
  const frozen = useTimeline((state) => state.view.frozen && state.view.nodes.length > 0);
  const speed = useTimeline((state) => state.view.speed);
  // Tell the action recorder how fast cluster time now passes.
  useEffect(() => actionRecorder.setSpeed(frozen ? 0 : speed, performance.now()), [frozen, speed]);
  return frozen ? <PendingEvents /> : null;
}

/** Steps a frozen cluster or runs it until a condition holds, one operation at a time. */
function useStepping() {
  const commands = useCommands();
  const isBusy = useRef(false);
  const running = useRef<AbortController | null>(null);
  const [isRunning, setRunning] = useState(false);
  /** The number of completed lesson steps when the N key was first pressed. */
  const completedAtKeyDown = useRef(0);

  /** Processes the earliest pending event, unless a step or run is already in progress. */
  const next = () => {
    if (isBusy.current || running.current !== null) return;
    isBusy.current = true;
    const stepped = commands.act({ kind: "step", step: { what: "next" } });
    reportResult(stepped);
    void stepped.finally(() => (isBusy.current = false));
  };
  // Holding down the N key steps the cluster repeatedly, one event at a time, until a lesson step
  // is completed.
  useShortcuts(({ key, repeat }) => {
    if (key !== "n" && key !== "N") return false;
    if (!repeat) completedAtKeyDown.current = lessonNavigation.get().completedSteps;
    if (completedAtKeyDown.current === lessonNavigation.get().completedSteps) next();
    return true;
  });
  useEffect(() => () => running.current?.abort(), []);

  const runUntil = (condition: RunCondition) => {
    if (running.current !== null) return;
    const stop = new AbortController();
    running.current = stop;
    setRunning(true);
    const result = commands.runUntil(condition, stop.signal);
    reportResult(result);
    void result.finally(() => {
      running.current = null;
      setRunning(false);
    });
  };
  return { next, isRunning, runUntil, stop: () => running.current?.abort() };
}
