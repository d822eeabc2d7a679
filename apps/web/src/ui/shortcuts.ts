/** Global one-letter shortcuts, which are ignored in a form field and can be turned off. */
import { useEffect, useEffectEvent } from "react";
import { uiStore } from "../state/ui.ts";
import { hasModifier, isTyping } from "./keys.ts";

/**
 * Registers a global shortcut handler.
 * @param onKey returns true if it handled the key.
 */
export function useShortcuts(onKey: (event: KeyboardEvent) => boolean): void {
  const press = useEffectEvent((event: KeyboardEvent) => {
    if (!uiStore.get().hasShortcuts || hasModifier(event) || isTyping(event.target)) return;
    if (onKey(event)) event.preventDefault();
  });
  useEffect(() => {
    const onPress = (event: KeyboardEvent) => press(event);
    document.addEventListener("keydown", onPress);
    return () => document.removeEventListener("keydown", onPress);
  }, []);
}
