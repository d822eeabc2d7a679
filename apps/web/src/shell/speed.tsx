/** The dropdown for the cluster's speed, from 0.001× to real time. */
import { speedText } from "@raftarium/narration";
import { formatLatency } from "@raftarium/scene";
import { useState } from "react";
import { useCommands, useServices, useTimeline } from "../state/hooks.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { reportResult } from "../ui/notices.tsx";

const DIVISORS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];

/** Treats latencies within 50% as equal, so that the displayed number does not flicker. */
function isAbout(shown: number, now: number): boolean {
  return Math.abs(now - shown) <= shown / 2;
}

export function SpeedSelect() {
  const commands = useCommands();
  const { timeline } = useServices();
  const speed = useTimeline((state) => state.playbackSpeed ?? state.view.speed);
  const flightUs = useTimeline((state) => state.flightUs, isAbout);
  const flight = flightUs === 0 ? "" : `. A message now takes ${formatLatency(flightUs)}.`;
  const [requested, setRequested] = useState<number | null>(null);
  const [lastSpeed, setLastSpeed] = useState(speed);
  // Stop showing the speed that the user requested as soon as the cluster reports a new speed.
  if (lastSpeed !== speed) {
    setLastSpeed(speed);
    setRequested(null);
  }
  const shown = requested ?? speed;
  const presets = DIVISORS.map((divisor) => 1 / divisor);
  // The speed may have been set to another value from the command line.
  const speeds = presets.includes(shown) ? presets : [...presets, shown].toSorted((a, b) => b - a);

  const choose = (next: number) => {
    setRequested(next);
    timeline.setPlaybackSpeed(next);
    // The lessons do not expect the extra link delay.
    const result = commands.setSpeed(next, lessonNavigation.get().name === null);
    reportResult(result);
    void result.then(({ ok }) => (ok ? undefined : setRequested(null)));
  };
  return (
    <label className="button speed">
      Speed
      <select
        aria-label="Speed"
        value={shown}
        disabled={commands.unavailable !== null}
        title={commands.unavailable ?? `The rate of cluster time${flight}`}
        onChange={(event) => choose(Number(event.target.value))}
      >
        {speeds.map((each) => (
          <option key={each} value={each}>
            {speedText(each)}
          </option>
        ))}
      </select>
    </label>
  );
}
