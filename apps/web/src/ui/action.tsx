/** A button that explains why it is disabled. */
import { notice } from "../state/ui.ts";
import { Button } from "./button.tsx";

interface ActionProps {
  readonly label: string;
  readonly title: string;
  /** The reason why the action is disabled, or null if it is enabled. */
  readonly reason: string | null;
  readonly onClick: () => void;
}

/** Renders an action button. When disabled, it stays focusable and shows the reason on click. */
export function Action({ label, title, reason, onClick }: ActionProps) {
  return (
    <Button
      aria-disabled={reason !== null}
      title={reason ?? title}
      onClick={() => (reason === null ? onClick() : notice(reason))}
    >
      {label}
    </Button>
  );
}
