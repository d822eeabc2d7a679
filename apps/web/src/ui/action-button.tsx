/** A button that explains why it is disabled. */
import type { ComponentProps } from "react";
import { showMomentNotice } from "../state/ui.ts";
import { Button } from "./button.tsx";
import { useCommandClick, type ClickAction } from "./use-command-click.ts";

interface ActionButtonProps extends Omit<ComponentProps<typeof Button>, "onClick"> {
  readonly label: string;
  readonly title: string;
  /** The reason why the action is disabled, or null if it is enabled. */
  readonly reason: string | null;
  readonly onClick: ClickAction;
}

/** Renders an action button. When disabled, it stays focusable and shows the reason on click. */
export function ActionButton({ label, title, reason, onClick, ...rest }: ActionButtonProps) {
  const click = useCommandClick();
  return (
    <Button
      data-control={label}
      {...rest}
      aria-disabled={reason !== null}
      title={reason ?? title}
      onClick={(event) => click(event, reason === null ? onClick : () => showMomentNotice(reason))}
    >
      {label}
    </Button>
  );
}
