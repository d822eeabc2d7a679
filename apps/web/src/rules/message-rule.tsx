/** The part of a message's popover that names the rule behind the message. */
import { RAFT_RULES } from "@raftarium/lessons/rules";
import type { MessageFlight } from "@raftarium/observer";
import "./rules.css";
import { openPanelsStore } from "../state/open-panels.ts";
import { TextButton } from "../ui/button.tsx";
import { markLiterals } from "../ui/literals.tsx";
import { decisionsAbout, mainDecision, useDecisions } from "./use-decisions.ts";

export function MessageRule({ flight }: { readonly flight: MessageFlight }) {
  const decision = mainDecision(decisionsAbout(flight, useDecisions(flight.sentAtUs)));
  if (decision === undefined) return null;
  return (
    <p className="message-rule">
      {markLiterals(decision.text)}{" "}
      <TextButton onClick={() => openPanelsStore.change({ rulesOpen: true })}>
        Rule: {RAFT_RULES[decision.rules[0]].title}
      </TextButton>
    </p>
  );
}
