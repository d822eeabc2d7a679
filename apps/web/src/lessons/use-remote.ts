/**
 * A hook that lets a presentation remote navigate a lesson in lecture mode, regardless of the
 * focus.
 */
import { useEffect } from "react";
import { hasModifier, isTyping } from "../ui/keys.ts";
import type { Conductor } from "./conductor.ts";
import { turnOf } from "./remote.ts";

const OVER_THE_PAGE = "[role=menu], [role=dialog], dialog, [popover]";

function isTaken({ target }: KeyboardEvent): boolean {
  return isTyping(target) || (target instanceof Element && target.closest(OVER_THE_PAGE) !== null);
}

export function useRemote(isLecture: boolean, conductor: Conductor): void {
  useEffect(() => {
    if (!isLecture) return undefined;
    /** True after Tab and false after a click, which moves the focus only as a side effect. */
    let isChosen = false;
    const onKey = (event: KeyboardEvent): void => {
      if (hasModifier(event)) return;
      if (event.key === "Tab") isChosen = true;
      const turn = turnOf(event.key, { isTaken: isTaken(event), isChosen });
      if (turn === null) return;
      event.preventDefault();
      event.stopPropagation();
      if (turn === "next") conductor.next();
      else if (turn === "back") conductor.back();
    };
    const onPointer = (): void => {
      isChosen = false;
    };
    // Listen in the capture phase, before the focused element receives the event.
    document.addEventListener("keydown", onKey, true);
    document.addEventListener("pointerdown", onPointer, true);
    return () => {
      document.removeEventListener("keydown", onKey, true);
      document.removeEventListener("pointerdown", onPointer, true);
    };
  }, [isLecture, conductor]);
}
