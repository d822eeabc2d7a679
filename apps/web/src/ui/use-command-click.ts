/** Keeps a double click from sending a command twice, which the cluster would refuse. */
import { useRef, type MouseEvent } from "react";
import type { CommandResult } from "../commands/types.ts";
import { reportResult } from "./notices.tsx";

/** Returns the command that it sent, unless every click should count, as for Step. */
export type ClickAction = (clickCount: number) => Promise<CommandResult> | void;

/** Returns a click handler that reports a command's result, and ignores clicks while it is pending. */
export function useCommandClick(): (event: MouseEvent, act: ClickAction) => void {
  const command = useRef<"none" | "pending" | "done">("none");
  return ({ detail: clickCount }, act) => {
    // A fast command finishes between the two clicks of a double click.
    if (command.current === "pending" || (command.current === "done" && clickCount > 1)) return;
    const sent = act(clickCount);
    if (sent === undefined) return;
    command.current = "pending";
    reportResult(sent.finally(() => (command.current = "done")));
  };
}
