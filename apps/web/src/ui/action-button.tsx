/** A button that explains why it is disabled. */
import type { ComponentProps } from "react";
import { showNotice } from "../state/ui.ts";
import { Button } from "./button.tsx";

interface ActionButtonProps extends ComponentProps<typeof Button> {
  readonly label: string;
  readonly title: string;
  /** The reason why the action is disabled, or null if it is enabled. */
  readonly reason: string | null;
  readonly onClick: () => void;
}

/** Renders an action button. When disabled, it stays focusable and shows the reason on click. */
export function ActionButton({ label, title, reason, onClick, ...rest }: ActionButtonProps) {
  return (
    <Button
      data-control={label}
      {...rest}
      aria-disabled={reason !== null}
      title={reason ?? title}
      onClick={() => (reason === null ? onClick() : showNotice(reason))}
    >
      {label}
    </Button>
  );
}
