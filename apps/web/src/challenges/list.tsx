/** The list of all challenges, with the user's progress. */
import { CHALLENGES } from "@raftarium/lessons/challenges";
import { RAFT_RULES } from "@raftarium/lessons/rules";
import { useEffect, useRef } from "react";
import { challengeNavigation, closeChallenges } from "../state/challenge-navigation.ts";
import { Button, TextButton } from "../ui/button.tsx";
import { Panel } from "../ui/panel.tsx";
import { fewestActionsToSolve, formatActionCount } from "./progress.ts";
import { autoFocus } from "../ui/attention.ts";
import { useDismiss } from "../ui/escape.ts";

/** @param problem explains why the challenge in the URL cannot be opened, or is empty. */
export function ChallengeList({ problem }: { readonly problem: string }) {
  const panel = useRef<HTMLElement>(null);
  useEffect(() => autoFocus(panel.current), []);
  const close = useDismiss(closeChallenges, '[data-control="Challenges"]', problem === "");
  const current = new URLSearchParams(location.search).get("challenge");
  const solvedCount = CHALLENGES.filter(({ name }) => fewestActionsToSolve(name) !== null).length;
  return (
    <Panel
      ref={panel}
      tabIndex={-1}
      name="challenges"
      className="lessons challenges"
      title="Challenges"
      headerExtra={problem === "" ? <TextButton onClick={close}>close</TextButton> : null}
    >
      {problem === "" ? null : (
        <p className="verdict" role="alert">
          {problem}
        </p>
      )}
      <p className="introduction">
        <a className="button" href="?practice">
          Practice
        </a>{" "}
        exam questions about logs, or take a challenge.
      </p>
      <p className="introduction">
        Each cluster lacks one rule of Raft. You control its network and its clocks: break it.
        {solvedCount === 0 ? "" : ` You have solved ${solvedCount} of ${CHALLENGES.length}.`}
      </p>
      <ol aria-label="Challenges">
        {CHALLENGES.map(({ name, title, level, missingRule }) => {
          const best = fewestActionsToSolve(name);
          return (
            <li key={name}>
              <a href={`?challenge=${name}`} aria-current={name === current ? "true" : undefined}>
                {title}
              </a>
              <span className="minutes">
                {best === null ? level : <b>✓ Solved in {formatActionCount(best)}</b>}
              </span>
              <p>Missing: {RAFT_RULES[missingRule].title}</p>
            </li>
          );
        })}
      </ol>
      <p className="action-row">
        <Button onClick={() => challengeNavigation.change({ shown: "editor" })}>
          Make an exercise
        </Button>
        <a className="button" href="?compose">
          Write questions
        </a>
        <a className="button" href="?grade">
          Grade
        </a>
      </p>
    </Panel>
  );
}
