/** The link between the story and its detailed events. */
import { flushSync } from "react-dom";
import { TextButton } from "../../ui/button.tsx";
import { openPanelsStore } from "../sheets.ts";

export function ListSwitch(props: Readonly<{ to: "story" | "events"; children: string }>) {
  const show = (): void => {
    // The rules explain a selected event, so they cannot stay open beside the story.
    flushSync(() =>
      openPanelsStore.change({ list: props.to, ...(props.to === "story" && { rulesOpen: false }) }),
    );
    // This button has left with its list, so the new list's button takes the focus.
    document.getElementById("list-switch")?.focus({ preventScroll: true });
  };
  return (
    <TextButton id="list-switch" onClick={show}>
      {props.children}
    </TextButton>
  );
}
