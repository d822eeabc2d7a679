/** What can be pressed: framed, or as a word among others. */
import { useEffect, useRef, type ComponentProps } from "react";

type ButtonProps = Omit<ComponentProps<"button">, "type">;

export function Button({ className = "", ...rest }: ButtonProps) {
  return <button type="button" className={`button ${className}`} {...rest} />;
}

export function TextButton({ className = "", ...rest }: ButtonProps) {
  return <button type="button" className={`text-button ${className}`} {...rest} />;
}

/** Closes a panel. Whoever has opened that goes on from here. */
export function CloseButton({ onClick }: Pick<ButtonProps, "onClick">) {
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => button.current?.focus(), []);
  return (
    <TextButton ref={button} onClick={onClick}>
      close
    </TextButton>
  );
}
