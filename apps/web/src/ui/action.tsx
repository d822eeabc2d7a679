import { notice } from "../state/ui.ts";
import { Button } from "./button.tsx";

interface ActionProps {
  readonly label: string;
  readonly title: string;
  /** Why it would do nothing now; null: it would. */
  readonly reason: string | null;
  readonly onClick: () => void;
}

/** What cannot act stays focusable and says why. */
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
