/** In a lecture, a presenter's remote turns the pages, wherever the focus is. */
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
    /** A click leaves the focus on what was clicked: nobody chose it for keys. */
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
    // Before what has the focus gets it.
    document.addEventListener("keydown", onKey, true);
    document.addEventListener("pointerdown", onPointer, true);
    return () => {
      document.removeEventListener("keydown", onKey, true);
      document.removeEventListener("pointerdown", onPointer, true);
    };
  }, [isLecture, conductor]);
}
