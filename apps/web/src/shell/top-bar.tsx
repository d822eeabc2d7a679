/** The top bar, with the logo, the headline and the page's menus. */
import { lessonNavigation, toggleLessons } from "../state/lesson-navigation.ts";
import { useStore } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { Headline } from "./headline.tsx";
import { MoreMenu } from "./more-menu.tsx";
import { Share } from "./share.tsx";

function Lessons() {
  const { shown } = useStore(lessonNavigation);
  return (
    <Button
      aria-expanded={shown !== "nothing"}
      title="Raft, a few minutes at a time: you do it, and see what happens"
      onClick={toggleLessons}
    >
      Lessons
    </Button>
  );
}

export function TopBar() {
  return (
    <header className="top">
      <h1 className="wordmark">Raftarium</h1>
      <Headline />
      <div className="controls">
        <Lessons />
        <Share />
        <MoreMenu />
      </div>
    </header>
  );
}
