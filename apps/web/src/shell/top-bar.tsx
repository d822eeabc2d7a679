/** The top bar, with the logo, the headline and the page's menus. */
import { lessonNavigation, toggleLessons } from "../state/lesson-navigation.ts";
import { challengeNavigation, toggleChallenges } from "../state/challenge-navigation.ts";
import { directionStore } from "../state/direction.ts";
import { IS_IN_IFRAME } from "../state/framed.ts";
import { useStore } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { Headline } from "./headline.tsx";
import { MoreMenu } from "./more-menu.tsx";
import { ShareMenu } from "./share.tsx";

function Lessons() {
  const { shown } = useStore(lessonNavigation);
  return (
    <Button
      data-control="Lessons"
      aria-expanded={shown === "list"}
      title="New to Raft? Each lesson teaches one idea in a few minutes."
      onClick={toggleLessons}
    >
      Lessons
    </Button>
  );
}

function Challenges() {
  const { shown } = useStore(challengeNavigation);
  return (
    <Button
      data-control="Challenges"
      aria-expanded={shown === "list"}
      title="Break a cluster that lacks one rule of Raft"
      onClick={toggleChallenges}
    >
      Challenges
    </Button>
  );
}

/** Switches between a step's own view and the whole playground, at the same moment. */
function AllControls() {
  const { view, hasAllControls } = useStore(directionStore);
  if (view === null) return null;
  return (
    <Button
      aria-pressed={hasAllControls}
      onClick={() => directionStore.change({ hasAllControls: !hasAllControls })}
    >
      All controls
    </Button>
  );
}

/** Leaves a lesson or a challenge, and its cluster, for the playground. */
function Exit() {
  const { view } = useStore(directionStore);
  const { name } = useStore(lessonNavigation);
  if (IS_IN_IFRAME || (view === null && name === null)) return null;
  return (
    <a className="button" href="." title="Returns to the playground">
      <span>
        Exit<span className="wide-only">{name === null ? " challenge" : " lesson"}</span>
      </span>
    </a>
  );
}

export function TopBar() {
  return (
    <header className="top">
      <h1 className="wordmark">Raftarium</h1>
      <Headline />
      <div className="controls">
        <Lessons />
        <Challenges />
        <ShareMenu />
        <MoreMenu />
        <AllControls />
        <Exit />
      </div>
    </header>
  );
}
