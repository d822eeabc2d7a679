/** Lesson navigation with a presentation remote in lecture mode. */
import { isStepComplete } from "@raftarium/lessons";
import { useEffect, type RefObject } from "react";
import { hasModifier, isTyping } from "../ui/keys.ts";
import type { LessonController } from "./controller.ts";

export type RemoteAction = "next" | "back" | "stay";

const REMOTE_KEYS: Readonly<Record<string, RemoteAction>> = {
  PageDown: "next",
  PageUp: "back",
  // Presentation remotes send these keys to start or end a slide show and to blank the screen, so
  // ignore them.
  F5: "stay",
  Escape: "stay",
  ".": "stay",
};
/** Keys that activate the focused element if the user reached it with Tab. */
const ACTIVATION_KEYS = new Set(["Enter", " "]);
const ARROWS: Readonly<Record<string, RemoteAction>> = {
  ArrowRight: "next",
  ArrowDown: "next",
  ArrowLeft: "back",
  ArrowUp: "back",
};

export interface FocusState {
  /** True if the focus is in a text field, menu or dialog, which handles keys itself. */
  readonly capturesKeys: boolean;
  /** True if the user moved the focus with the keyboard. */
  readonly isKeyboardFocus: boolean;
}

/**
 * Returns the action for a key press in lecture mode, or null if the key keeps its normal
 * behavior.
 */
export function remoteActionOf(
  key: string,
  { capturesKeys, isKeyboardFocus }: FocusState,
): RemoteAction | null {
  const action = REMOTE_KEYS[key];
  if (action === "next" || action === "back") return action;
  if (capturesKeys) return null;
  if (action !== undefined) return action;
  if (isKeyboardFocus) return null;
  return ACTIVATION_KEYS.has(key) ? "next" : (ARROWS[key] ?? null);
}

/** The last pixels of a step's text are only its margin. */
const MARGIN_PX = 6;

const OVERLAY_SELECTOR = "[role=menu], [role=dialog], dialog, [popover]";

function targetCapturesKeys({ target }: KeyboardEvent): boolean {
  return (
    isTyping(target) || (target instanceof Element && target.closest(OVERLAY_SELECTOR) !== null)
  );
}

/** Scrolls to the text that is cut off below, and returns false if there is none. */
function scrollDown(box: HTMLElement | null): boolean {
  if (box === null || box.scrollHeight - box.scrollTop - box.clientHeight <= MARGIN_PX)
    return false;
  box.scrollBy({ top: box.clientHeight * 0.85, behavior: "instant" });
  return true;
}

function isAtEnd({ state }: LessonController): boolean {
  const { progress } = state.get();
  return (
    progress !== null && progress.at === progress.lesson.steps.length && isStepComplete(progress)
  );
}

/** Returns the keyboard to the slide deck around this frame, with the key that was just pressed. */
function passToDeck({ key, code, keyCode }: KeyboardEvent): void {
  window.parent.focus();
  // A deck of another origin is out of reach, and gets only the next key.
  frameElement?.dispatchEvent(new KeyboardEvent("keydown", { key, code, keyCode, bubbles: true }));
}

/** Lets a presentation remote navigate the lesson in lecture mode, regardless of the focus. */
export function usePresentationRemote(
  isLecture: boolean,
  controller: LessonController,
  text: RefObject<HTMLElement | null>,
): void {
  useEffect(() => {
    if (!isLecture) return undefined;
    /**
     * True if the user moved the focus with Tab. A click resets it, because a click moves the focus
     * only as a side effect.
     */
    let isKeyboardFocus = false;
    const onKey = (event: KeyboardEvent): void => {
      if (hasModifier(event)) return;
      if (event.key === "Tab") isKeyboardFocus = true;
      const action = remoteActionOf(event.key, {
        capturesKeys: targetCapturesKeys(event),
        isKeyboardFocus,
      });
      if (action === null) return;
      event.preventDefault();
      event.stopPropagation();
      if (action === "back") controller.back();
      if (action !== "next" || scrollDown(text.current)) return;
      if (window.parent !== window && isAtEnd(controller)) passToDeck(event);
      else controller.next();
    };
    const onPointer = (): void => {
      isKeyboardFocus = false;
    };
    // Listen in the capture phase, before the focused element receives the event.
    document.addEventListener("keydown", onKey, true);
    document.addEventListener("pointerdown", onPointer, true);
    return () => {
      document.removeEventListener("keydown", onKey, true);
      document.removeEventListener("pointerdown", onPointer, true);
    };
  }, [isLecture, controller, text]);
}
