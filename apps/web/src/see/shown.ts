/** What the parts of the page share: its state, and the letters of the messages that are explained. */
import type { Step } from "@raftarium/any-raft";
import { messageKey } from "@raftarium/observer";
import { createContext, use } from "react";
import { useStore } from "../state/use.ts";
import type { Output, OutputState } from "./output.ts";

export const OutputContext = createContext<Output | null>(null);

export function useOutput(): readonly [OutputState, Output] {
  const output = use(OutputContext);
  if (output === null) throw new Error("expected to be inside OutputContext");
  return [useStore(output.state), output];
}

/** `a` for the first message that the steps name, and so on. */
export function lettersOf(steps: readonly Step[]): ReadonlyMap<string, string> {
  const keys = steps.flatMap(({ messageId }) =>
    messageId === undefined ? [] : [messageKey(messageId)],
  );
  return new Map([...new Set(keys)].map((key, at) => [key, String.fromCodePoint(97 + (at % 26))]));
}
