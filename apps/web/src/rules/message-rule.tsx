/** The part of a message's popover that names the rule behind the message. */
import { RULES } from "@raftarium/lessons/rules";
import type { MessageFlight } from "@raftarium/observer";
import "./rules.css";
import { sheets } from "../panels/sheets.ts";
import { TextButton } from "../ui/button.tsx";
import { decisionsAbout, mainDecision, useDecisions } from "./use-decisions.ts";

export function MessageRule({ flight }: { readonly flight: MessageFlight }) {
  const decision = mainDecision(decisionsAbout(flight, useDecisions(flight.sentAtUs)));
  if (decision === undefined) return null;
  return (
    <p className="message-rule">
      {decision.text}{" "}
      <TextButton onClick={() => sheets.change({ rulesOpen: true })}>
        Rule: {RULES[decision.rules[0]].title}
      </TextButton>
    </p>
  );
}
