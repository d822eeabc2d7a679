/** Lists the moves of a challenge: the learner's own, which can be undone, or those of a replay. */
import { leaderOf } from "@raftarium/observer";
import { useEffect } from "react";
import { FULL_RAFT_NAME } from "../base/edited-core.ts";
import { saveRun } from "../sources/saved-run.ts";
import type { Simulation } from "../state/simulation.ts";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { TextButton } from "../ui/button.tsx";
import type { ChallengeController } from "./controller.ts";
import { markLiterals } from "../ui/literals.tsx";

const AUTHORS = {
  learner: "Your actions",
  solution: "A solution",
  link: "The solution in this link",
};

interface MovesProps {
  readonly controller: ChallengeController;
  readonly simulation: Simulation;
}

export function Moves({ controller, simulation }: MovesProps) {
  const { replay, hasRule, author, undone, moves: played } = useStore(controller.state);
  // The simulation's state changes with every action, and a frozen view with every step. While time
  // runs, an election may use up the limit of the goal.
  const run = useStore(simulation.state);
  const version = useTimeline(({ view }) =>
    view.frozen ? view.version : `leader ${leaderOf(view)?.term}`,
  );
  const { timeline } = useServices();
  useEffect(() => {
    if (run.isLoading || version === 0) return;
    controller.listMoves();
    // The periodic save would miss a move that is made just before a reload.
    void saveRun(simulation, timeline);
  }, [controller, run, version, simulation, timeline]);
  const shown = replay?.isRunning === true || hasRule ? replay : null;
  const moves = shown?.moves ?? played;
  const title = hasRule ? `The same actions on ${FULL_RAFT_NAME}` : AUTHORS[author];
  if (moves.length + undone.length === 0) return null;
  return (
    <>
      <h3>{title}</h3>
      <ol className="checklist moves" aria-label={title}>
        {moves.map(({ text }, at) => (
          <li key={at} aria-current={shown?.doneCount === at ? "step" : undefined}>
            {at + 1}. <span>{markLiterals(text)}</span>
            {shown === null ? (
              <TextButton
                aria-label={`Take back action ${at + 1}`}
                title="Returns to the moment before this action"
                onClick={() => controller.undo(at)}
              >
                take back
              </TextButton>
            ) : null}
          </li>
        ))}
      </ol>
      <p className="explanation" role="status">
        {undone.length === 0 ? "" : `Taken back: ${undone.map(({ text }) => text).join("; ")}.`}
      </p>
    </>
  );
}
