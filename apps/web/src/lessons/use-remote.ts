/**
 * A hook that lets a presentation remote navigate a lesson in lecture mode, regardless of the
 * focus.
 */
import { useEffect } from "react";
import { hasModifier, isTyping } from "../ui/shortcuts.ts";
import type { LessonController } from "./controller.ts";
import { remoteActionOf } from "./remote.ts";

const OVERLAY_SELECTOR = "[role=menu], [role=dialog], dialog, [popover]";

function targetCapturesKeys({ target }: KeyboardEvent): boolean {
  return (
    isTyping(target) || (target instanceof Element && target.closest(OVERLAY_SELECTOR) !== null)
  );
}

export function useRemote(isLecture: boolean, controller: LessonController): void {
  useEffect(() => {
    if (!isLecture) return undefined;
    /** True after Tab and false after a click, which moves the focus only as a side effect. */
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
      if (action === "next") controller.next();
      else if (action === "back") controller.back();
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
  }, [isLecture, controller]);
}
