/** A button that opens a menu below itself. */
import { useState, type ComponentProps, type ReactNode } from "react";
import { Button } from "./button.tsx";
import type { AnchorRect } from "./floating.tsx";

export interface OpenMenuProps {
  readonly anchor: AnchorRect;
  readonly onClose: () => void;
}

interface MenuButtonProps extends ComponentProps<typeof Button> {
  readonly renderMenu: (props: OpenMenuProps) => ReactNode;
}

/** Returns an anchor that places the menu below the button. */
function anchorAt(button: HTMLElement): AnchorRect {
  const { left, right, bottom } = button.getBoundingClientRect();
  return { left: right + 10, right: left - 10, top: bottom + 12, bottom, toggle: button };
}

export function MenuButton({ renderMenu, ...rest }: MenuButtonProps) {
  const [opened, setOpened] = useState<{ button: HTMLElement; anchor: AnchorRect } | null>(null);
  const onClose = () => {
    setOpened(null);
    opened?.button.focus();
  };
  return (
    <>
      <Button
        {...rest}
        aria-haspopup="menu"
        aria-expanded={opened !== null}
        onClick={({ currentTarget: button }) => {
          if (rest["aria-disabled"] === true) return;
          setOpened(opened === null ? { button, anchor: anchorAt(button) } : null);
        }}
      />
      {opened === null ? null : renderMenu({ anchor: opened.anchor, onClose })}
    </>
  );
}
