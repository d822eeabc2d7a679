/** The top bar, with the logo, the headline and the cluster-wide controls. */
import { lessonNavigation, toggleLessons } from "../state/lesson-navigation.ts";
import { chooseTheme, ui } from "../state/ui.ts";
import { useCommands, useSelector, useStore, useTimeline } from "../state/hooks.ts";
import { ActionButton } from "../ui/action-button.tsx";
import { FaultButtons } from "./fault-buttons.tsx";
import { Button } from "../ui/button.tsx";
import { useShortcuts } from "../ui/shortcuts.ts";
import { reportResult } from "../ui/notices.tsx";
import { Headline } from "./headline.tsx";
import { Share } from "./share.tsx";
import { Speed } from "./speed.tsx";

function Freeze() {
  const commands = useCommands();
  const frozen = useTimeline((state) => state.view.frozen);
  return (
    <ActionButton
      label={frozen ? "Unfreeze" : "Freeze"}
      title={frozen ? "Let time go on" : "Stop time: timers stand, messages wait"}
      reason={commands.unavailable}
      onClick={() => reportResult(frozen ? commands.thaw() : commands.freeze())}
    />
  );
}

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

export function ThemeToggle() {
  const theme = useSelector(ui, (state) => state.theme);
  const other = theme === "dark" ? "light" : "dark";
  return (
    <Button
      className="square"
      aria-label={`Use the ${other} theme`}
      title={`Use the ${other} theme`}
      onClick={() => chooseTheme(other)}
    >
      <svg width="15" height="15" viewBox="0 0 16 16" aria-hidden="true">
        <circle cx="8" cy="8" r="6.2" fill="none" stroke="currentColor" strokeWidth="1.4" />
        <path d="M8 1.8a6.2 6.2 0 0 1 0 12.4z" fill="currentColor" />
      </svg>
    </Button>
  );
}

const openHelp = () => ui.change({ helpOpen: true });

function HelpButton() {
  useShortcuts(({ key }) => {
    if (key === "?") openHelp();
    return key === "?";
  });
  return (
    <Button className="square" aria-label="Help" title="What am I looking at?" onClick={openHelp}>
      ?
    </Button>
  );
}

export function TopBar() {
  return (
    <header className="top">
      <h1 className="wordmark">Raftarium</h1>
      <Headline />
      <div className="controls">
        <div className="together" role="group" aria-label="Time">
          <Freeze />
          <Speed />
        </div>
        <FaultButtons />
        <Lessons />
        <Share />
        <ThemeToggle />
        <HelpButton />
      </div>
    </header>
  );
}
