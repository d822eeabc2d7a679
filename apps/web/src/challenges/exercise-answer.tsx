/** Lets a student answer that an exercise is impossible, and records answers for a problem set. */
import { feasibilityOf } from "@raftarium/lessons/challenges";
import { useEffect, useState } from "react";
import { IMPOSSIBLE, openSet, recordAnswer, setPageLink } from "./problem-sets.ts";
import { showError } from "../state/ui.ts";
import { Button } from "../ui/button.tsx";
import type { ChallengeController, ChallengeState } from "./controller.ts";
import { encodeAnswer } from "./links.ts";

interface Props {
  readonly controller: ChallengeController;
  readonly state: ChallengeState;
}

const READ_ONLY = "You are viewing the answers of a link, so nothing that you do here is saved.";

/** Records an answer, and returns a note that says whether it counts. */
async function record(position: number, answer: string): Promise<string> {
  const { submission, place } = await recordAnswer(position, [answer]);
  if (place === "link") return READ_ONLY;
  if (submission.answers[position]?.[0] !== answer) return "Your first answer still counts.";
  return place === "address"
    ? "Your answer is kept in this page's address."
    : "Your answer is saved.";
}

export function ExerciseAnswer({
  controller,
  state: { win, claimsImpossible: hasClaimed, author },
}: Props) {
  const { exercise, start } = controller;
  const parameters = new URLSearchParams(location.search);
  const position = parameters.has("set") ? Number(parameters.get("exercise")) - 1 : null;
  const [note, setNote] = useState("");
  const [heading, setHeading] = useState("");
  useEffect(() => {
    if (position === null) return;
    openSet(new URLSearchParams(location.search)).then(({ submission: { answers }, place }) => {
      if (place === "link") return setNote(READ_ONLY);
      const [earlier] = answers[position] ?? [];
      setHeading(`Problem ${position + 1} of ${answers.length}. Your first answer counts.`);
      if (earlier === IMPOSSIBLE) controller.state.change({ claimsImpossible: true });
      if (earlier !== undefined)
        setNote(`You answered ${earlier === IMPOSSIBLE ? "“impossible”" : "with a run"}.`);
    }, showError);
  }, [position, controller]);
  const isAnswering = position !== null && note !== READ_ONLY;
  const claim = () => {
    if (hasClaimed) return;
    if (isAnswering && !confirm("Answer “impossible”? Your first answer counts.")) return;
    controller.state.change({ claimsImpossible: true });
    if (position !== null) record(position, IMPOSSIBLE).then(setNote, showError);
  };
  useEffect(() => {
    if (position === null || win?.author !== "learner") return;
    encodeAnswer(start, win.end)
      .then((answer) => record(position, answer))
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
        {note || heading}
      </p>
      <p className="action-row">
        {exercise.mayBeImpossible === true && win === null && author !== "link" ? (
          <Button aria-disabled={hasClaimed} onClick={claim}>
            This is impossible
          </Button>
        ) : null}
        {position === null ? null : (
          <a
            className={note === "" ? "button" : "button primary"}
            href={setPageLink({ item: "0" })}
          >
            {note !== "" && isAnswering ? "Continue or hand in" : "All problems"}
          </a>
        )}
      </p>
    </div>
  );
}
