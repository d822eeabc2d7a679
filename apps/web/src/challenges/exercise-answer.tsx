/** Lets a student answer that an exercise is impossible, and records answers for a problem set. */
import { feasibilityOf } from "@raftarium/lessons/challenges";
import { useEffect, useState } from "react";
import { IMPOSSIBLE, openSet, recordAnswer, setPageLink } from "./problem-sets.ts";
import { showError } from "../state/ui.ts";
import { Button } from "../ui/button.tsx";
import type { ChallengeController, ChallengeWin } from "./controller.ts";
import { encodeSolution } from "./links.ts";

interface Props {
  readonly controller: ChallengeController;
  readonly win: ChallengeWin | null;
}

/** Records an answer, and returns a note that says whether it counts. */
async function record(position: number, answer: string): Promise<string> {
  const { submission, conflictsWithSaved } = await recordAnswer(position, [answer]);
  if (submission.answers[position]?.[0] !== answer) return "Your first answer still counts.";
  return conflictsWithSaved
    ? "Your answer is added to the link that you opened. This browser keeps its other answers."
    : "Your answer is saved.";
}

export function ExerciseAnswer({ controller: { exercise, start }, win }: Props) {
  const parameters = new URLSearchParams(location.search);
  const position = parameters.has("set") ? Number(parameters.get("exercise")) - 1 : null;
  const [hasClaimed, setClaimed] = useState(false);
  const [note, setNote] = useState("");
  const [place, setPlace] = useState("");
  useEffect(() => {
    if (position === null) return;
    openSet(new URLSearchParams(location.search)).then(({ submission: { answers } }) => {
      const [earlier] = answers[position] ?? [];
      setPlace(`Problem ${position + 1} of ${answers.length}. Your first answer counts.`);
      if (earlier === IMPOSSIBLE) setClaimed(true);
      if (earlier !== undefined)
        setNote(`You answered ${earlier === IMPOSSIBLE ? "“impossible”" : "with a run"}.`);
    }, showError);
  }, [position]);
  const claim = () => {
    if (hasClaimed) return;
    if (position !== null && !confirm("Answer “impossible”? Your first answer counts.")) return;
    setClaimed(true);
    if (position !== null) record(position, IMPOSSIBLE).then(setNote, showError);
  };
  useEffect(() => {
    if (position === null || win?.author !== "learner") return;
    encodeSolution(start, win.end, location.origin)
      .then((link) => record(position, new URL(link).searchParams.get("solution")!))
      .then(setNote, showError);
  }, [position, win, start]);
  const feasibility = hasClaimed && win === null ? feasibilityOf(exercise.goal, start) : null;
  return (
    <div className="exercise-answer">
      <p role="status">
        {feasibility && <b>{feasibility.kind === "impossible" ? "Correct. " : "Not correct. "}</b>}
        {feasibility &&
          (feasibility.kind === "impossible"
            ? feasibility.reason
            : "The goal can be reached.")}{" "}
        {note || place}
      </p>
      <p className="action-row">
        {exercise.mayBeImpossible === true && win === null ? (
          <Button aria-disabled={hasClaimed} onClick={claim}>
            This is impossible
          </Button>
        ) : null}
        {position === null ? null : (
          <a
            className={note === "" ? "button" : "button primary"}
            href={setPageLink({ item: "0" })}
          >
            {note === "" ? "All problems" : "Continue or hand in"}
          </a>
        )}
      </p>
    </div>
  );
}
