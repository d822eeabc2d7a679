/**
 * A hook that steps a frozen cluster or runs it until a condition holds, one operation at a time.
 */
import type { RunCondition } from "@raftarium/observer";
import { useEffect, useRef, useState } from "react";
import { lessonsPlace } from "../../state/lessons-place.ts";
import { useKeys } from "../../ui/keys.ts";
import { report } from "../../ui/notices.tsx";
import { useCommands } from "../../state/use.ts";

export function useStepping() {
  const commands = useCommands();
  const isBusy = useRef(false);
  const running = useRef<AbortController | null>(null);
  const [runs, setRuns] = useState(false);
  /** The number of completed lesson steps when the N key was first pressed. */
  const happened = useRef(0);

  /** Processes the earliest pending event, unless a step or run is already in progress. */
  const next = () => {
    if (isBusy.current || running.current !== null) return;
    isBusy.current = true;
    const stepped = commands.act({ kind: "step", step: { what: "next" } });
    report(stepped);
    void stepped.finally(() => (isBusy.current = false));
  };
  // Holding N steps repeatedly, one step at a time, and stops when a lesson step completes.
  useKeys(({ key, repeat }) => {
    if (key !== "n" && key !== "N") return false;
    if (!repeat) happened.current = lessonsPlace.get().happened;
    if (happened.current === lessonsPlace.get().happened) next();
    return true;
  });
  useEffect(() => () => running.current?.abort(), []);

  const runUntil = (condition: RunCondition) => {
    if (running.current !== null) return;
    const stop = new AbortController();
    running.current = stop;
    setRuns(true);
    const ran = commands.runUntil(condition, stop.signal);
    report(ran);
    void ran.finally(() => {
      running.current = null;
      setRuns(false);
    });
  };
  return { next, runs, runUntil, stop: () => running.current?.abort() };
}
