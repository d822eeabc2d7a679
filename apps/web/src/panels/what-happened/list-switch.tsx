/** The link between the story and its detailed events. */
import { useLayoutEffect } from "react";
import { TextButton } from "../../ui/button.tsx";
import { openPanelsStore } from "../../state/open-panels.ts";

/** True from a click until the other list has appeared, whose code may have to load first. */
let isSwitching = false;

function switchTo(list: "story" | "events"): void {
  isSwitching = true;
  // The rules explain a selected event, so they cannot stay open beside the story.
  openPanelsStore.change({ list, ...(list === "story" && { rulesOpen: false }) });
}

/** The clicked button has left with its list, so the new list's button takes the focus. */
function takeFocus(): void {
  if (isSwitching) document.getElementById("list-switch")?.focus({ preventScroll: true });
  isSwitching = false;
}

export function ListSwitch(props: Readonly<{ to: "story" | "events"; children: string }>) {
  useLayoutEffect(() => takeFocus(), []);
  return (
    <TextButton id="list-switch" onClick={() => switchTo(props.to)}>
      {props.children}
    </TextButton>
  );
}
