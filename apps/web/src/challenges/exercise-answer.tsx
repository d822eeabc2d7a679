/** Lets a student answer that an exercise is impossible, and records answers for a problem set. */
import { feasibilityOf } from "@raftarium/lessons/challenges";
import { useEffect, useState } from "react";
import { IMPOSSIBLE, recordAnswer, setPageLink } from "../questions/sets.ts";
import { showError } from "../state/ui.ts";
import { Button } from "../ui/button.tsx";
import type { ChallengeController, ChallengeWin } from "./controller.ts";
import { encodeSolution } from "./links.ts";

interface Props {
  readonly controller: ChallengeController;
  readonly win: ChallengeWin | null;
}

export function ExerciseAnswer({ controller: { exercise, start }, win }: Props) {
  const parameters = new URLSearchParams(location.search);
  const position = parameters.has("set") ? Number(parameters.get("exercise")) - 1 : null;
  const [hasClaimed, setClaimed] = useState(false);
  const [note, setNote] = useState("");
  useEffect(() => {
    if (position === null || (!hasClaimed && win?.author !== "learner")) return;
    const record = async () => {
      const answer =
        win === null
          ? IMPOSSIBLE
          : new URL(await encodeSolution(start, win.end, location.origin)).searchParams.get(
              "solution",
            )!;
      const { answers } = await recordAnswer(position, [answer]);
      setNote(
        answers[position]?.[0] === answer
          ? "Your answer is saved."
          : "Your first answer still counts.",
      );
    };
    record().catch(showError);
  }, [position, hasClaimed, win, start]);
  const feasibility = hasClaimed && win === null ? feasibilityOf(exercise.goal, start) : null;
  return (
    <div className="exercise-answer">
      <p role="status">
        {feasibility && <b>{feasibility.kind === "impossible" ? "Correct. " : "Not correct. "}</b>}
        {feasibility &&
          (feasibility.kind === "impossible"
            ? feasibility.reason
            : "The goal can be reached.")}{" "}
        {note}
      </p>
      <p className="action-row">
        {exercise.mayBeImpossible === true && win === null ? (
          <Button aria-disabled={hasClaimed} onClick={() => setClaimed(true)}>
            This is impossible
          </Button>
        ) : null}
        {position === null ? null : (
          <a className={note === "" ? "button" : "button primary"} href={setPageLink()}>
            All problems
          </a>
        )}
      </p>
    </div>
  );
}
