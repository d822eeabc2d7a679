/**
 * The React context of `raftarium see`, and the letters that label the messages in an explanation.
 */
import type { FindingStep } from "@raftarium/see";
import { messageKey } from "@raftarium/observer";
import { createContext, use } from "react";
import { useStore } from "../state/hooks.ts";
import type { OutputController, OutputState } from "./output-controller.ts";

export const OutputContext = createContext<OutputController | null>(null);

export function useOutput(): readonly [OutputState, OutputController] {
  const output = use(OutputContext);
  if (output === null) throw new Error("expected to be inside OutputContext");
  return [useStore(output.state), output];
}

/**
 * Labels the messages a, b, c and so on, in the order in which the steps of an explanation mention
 * them.
 */
export function assignMessageLetters(steps: readonly FindingStep[]): ReadonlyMap<string, string> {
  const keys = steps.flatMap(({ messageId }) =>
    messageId === undefined ? [] : [messageKey(messageId)],
  );
  return new Map([...new Set(keys)].map((key, at) => [key, String.fromCodePoint(97 + (at % 26))]));
}
