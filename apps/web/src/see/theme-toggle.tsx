/** The button that switches between the light and the dark theme. */
import { useSelector } from "../state/hooks.ts";
import { chooseTheme, uiStore } from "../state/ui.ts";
import { Button } from "../ui/button.tsx";

export function ThemeToggle() {
  const theme = useSelector(uiStore, (state) => state.theme);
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
