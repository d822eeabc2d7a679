/** The dropdown for the cluster's speed, from 1/1000 to real time. */
import { speedText } from "@raftarium/words";
import { useState } from "react";
import { useCommands, useTimeline } from "../state/use.ts";
import { report } from "../ui/notices.tsx";

const DIVISORS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];

export function Speed() {
  const commands = useCommands();
  const speed = useTimeline((state) => state.view.speed);
  const [asked, setAsked] = useState<number | null>(null);
  const [speedThen, setSpeedThen] = useState(speed);
  // Drop the optimistic value as soon as the cluster reports a new speed.
  if (speedThen !== speed) {
    setSpeedThen(speed);
    setAsked(null);
  }
  const shown = asked ?? speed;
  const usual = DIVISORS.map((divisor) => 1 / divisor);
  // The speed may have been set to another value from the command line.
  const speeds = usual.includes(shown) ? usual : [...usual, shown].toSorted((a, b) => b - a);

  const choose = (next: number) => {
    setAsked(next);
    const answer = commands.setSpeed(next);
    report(answer);
    void answer.then(({ ok }) => (ok ? undefined : setAsked(null)));
  };
  return (
    <select
      className="button speed"
      aria-label="Speed"
      value={shown}
      disabled={commands.unavailable !== null}
      title={commands.unavailable ?? "How fast the cluster lives"}
      onChange={(event) => choose(Number(event.target.value))}
    >
      {speeds.map((each) => (
        <option key={each} value={each}>
          {speedText(each)}
        </option>
      ))}
    </select>
  );
}
