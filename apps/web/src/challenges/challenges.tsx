/** The challenges panel in the right column: the list, the open challenge or the exercise editor. */
import "../styles/lessons.css";
import "./challenges.css";
import { LOADING_VIEW, useStageView } from "../directed/directed-stage.tsx";
import { challengeNavigation } from "../state/challenge-navigation.ts";
import { useServices, useStore } from "../state/hooks.ts";
import { ExerciseEditor } from "./editor.tsx";
import { ChallengeList } from "./list.tsx";
import { openedChallenge } from "./open.ts";
import { ChallengePage } from "./page.tsx";

function Loading() {
  useStageView(LOADING_VIEW);
  return null;
}

export default function Challenges() {
  const { shown } = useStore(challengeNavigation);
  const { simulation, controller, problem } = useStore(openedChallenge);
  const services = useServices();
  if (shown === "editor") return <ExerciseEditor />;
  if (problem !== "") return <ChallengeList problem={problem} />;
  const list = shown === "list" ? <ChallengeList problem="" /> : null;
  if (controller === null || simulation === null) return list ?? <Loading />;
  // The user may have opened a recording in place of the challenge's cluster.
  if (simulation !== services.simulation) return list;
  // The list hides the challenge's text but keeps its layout, so that no button moves.
  return (
    <>
      {list}
      <ChallengePage controller={controller} simulation={simulation} />
    </>
  );
}
