/** Outlined buttons and inline text buttons. */
import { useLayoutEffect, useRef, type ComponentProps } from "react";
import { autoFocus } from "./attention.ts";

type ButtonProps = Omit<ComponentProps<"button">, "type">;

export function Button({ className = "", ...rest }: ButtonProps) {
  return <button type="button" className={`button ${className}`} {...rest} />;
}

export function TextButton({ className = "", ...rest }: ButtonProps) {
  return <button type="button" className={`text-button ${className}`} {...rest} />;
}

/** A panel's close button. It takes the keyboard focus when the panel opens. */
export function CloseButton(props: Pick<ButtonProps, "onClick" | "aria-label">) {
  const button = useRef<HTMLButtonElement>(null);
  // Focusing scrolls the panel, so it must happen before a lesson scrolls to one of the controls.
  useLayoutEffect(() => autoFocus(button.current), []);
  return (
    <TextButton ref={button} {...props}>
      close
    </TextButton>
  );
}
