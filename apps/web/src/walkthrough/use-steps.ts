/** Moves through a walkthrough's steps, by buttons, by keys or on a timer. */
import { useEffect, useEffectEvent, useState } from "react";
import { isZoomed } from "../state/framed.ts";
import { hasModifier } from "../ui/keys.ts";

/** The time for which Play shows a step, which is enough to read its sentence. */
export const STEP_MS = 4000;

const MOVES: Readonly<Record<string, number>> = {
  ArrowRight: 1,
  ArrowDown: 1,
  PageDown: 1,
  ArrowLeft: -1,
  ArrowUp: -1,
  PageUp: -1,
  End: Infinity,
  Home: -Infinity,
};

const MENU_KEYS = new Set(["ArrowDown", "ArrowUp", "Home", "End", "Tab", "Escape"]);

export interface StepControls {
  readonly position: number;
  readonly isPlaying: boolean;
  readonly goTo: (position: number) => void;
  readonly togglePlay: () => void;
}

/** @param initial the position until the user moves. */
export function useSteps(count: number, initial: number, onEscape: () => void): StepControls {
  const [wanted, setPosition] = useState<number | null>(null);
  const position = Math.max(0, Math.min(count - 1, wanted ?? initial));
  const [wantsPlay, setWantsPlay] = useState(false);
  const isPlaying = wantsPlay && position < count - 1;
  const goTo = (next: number): void => {
    setWantsPlay(false);
    setPosition(Math.max(0, Math.min(count - 1, next)));
  };
  useEffect(() => {
    if (!isPlaying) return undefined;
    const timer = setTimeout(() => setPosition(position + 1), STEP_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, position]);
  const press = useEffectEvent((event: KeyboardEvent) => {
    const { key, target } = event;
    if (key === "Escape" && document.querySelector(".tip.definition") !== null) return;
    const isInMenu = target instanceof Element && target.closest("[role=menu]") !== null;
    if (isInMenu && MENU_KEYS.has(key)) return;
    // The shortcuts of the hidden page would crash or step the cluster.
    event.stopImmediatePropagation();
    if (key === "Escape") return onEscape();
    const isInCode = target instanceof Element && target.matches(".listings");
    const scrolls = (isInCode || isZoomed()) && ["ArrowUp", "ArrowDown"].includes(key);
    const move = MOVES[key];
    if (move === undefined || hasModifier(event) || scrolls) return;
    event.preventDefault();
    goTo(position + move);
  });
  useEffect(() => {
    const onPress = (event: KeyboardEvent) => press(event);
    addEventListener("keydown", onPress, true);
    return () => removeEventListener("keydown", onPress, true);
  }, []);
  const togglePlay = (): void => {
    if (!isPlaying) goTo(position === count - 1 ? 0 : position + 1);
    setWantsPlay(!isPlaying);
  };
  return { position, isPlaying, goTo, togglePlay };
}
