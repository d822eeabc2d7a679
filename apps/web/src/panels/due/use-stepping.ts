/**
 * A hook that steps a frozen cluster or runs it until a condition holds, one operation at a time.
 */
import type { RunCondition } from "@raftarium/observer";
import { useEffect, useRef, useState } from "react";
import { lessonNavigation } from "../../state/lesson-navigation.ts";
import { useShortcuts } from "../../ui/shortcuts.ts";
import { reportResult } from "../../ui/notices.tsx";
import { useCommands } from "../../state/hooks.ts";

export function useStepping() {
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
  // Holding N steps repeatedly, one step at a time, and stops when a lesson step completes.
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
