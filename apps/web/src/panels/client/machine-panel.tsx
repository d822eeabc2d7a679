/** The client panel for a custom state machine, a form that sends commands and queries. */
import { customMachineOf } from "@raftarium/observer";
import { useMemo, useState } from "react";
import { createMachineSender, validateMachineInput } from "../../commands/machine-client.ts";
import { useCommands, useTimeline } from "../../state/hooks.ts";
import { Button } from "../../ui/button.tsx";
import { admitRequest } from "./client-model.ts";
import { RequestResults } from "./client-result.tsx";
import { RequestOptions } from "./request-options.tsx";
import { useRequests, type RequestSettings } from "./use-requests.ts";
import "./machine-panel.css";

type Kind = "command" | "query";

const ROWS = [
  { kind: "command", label: "Command", button: "Propose" },
  { kind: "query", label: "Query", button: "Query" },
] as const;

const DEFAULT_CHOICE: RequestSettings = { nodeId: null, serializable: false, once: false };

export default function MachinePanel() {
  const name = useTimeline(({ view }) => customMachineOf(view)?.name ?? "");
  const usesJson = useTimeline(({ view }) => customMachineOf(view)?.usesJson === true);
  const { unavailable } = useCommands();
  const sender = useMemo(() => createMachineSender({ usesJson }), [usesJson]);
  const { requests, send, stop, moveToTop } = useRequests(sender);
  const [choice, setChoice] = useState(DEFAULT_CHOICE);
  const [texts, setTexts] = useState({ command: "", query: "" });
  const [problem, setProblem] = useState<{ readonly kind: Kind; readonly text: string } | null>(
    null,
  );

  const submit = (kind: Kind): void => {
    const key = usesJson ? texts[kind].trim() : texts[kind];
    const input = {
      operation: kind === "command" ? "put" : "get",
      key,
      value: "",
      ...choice,
    } as const;
    const admission = admitRequest(input, requests);
    const text =
      unavailable ??
      validateMachineInput(kind, key, { usesJson }) ??
      (admission.kind === "refused" ? admission.message : null);
    setProblem(text === null ? null : { kind, text });
    if (text !== null) return;
    if (admission.kind === "again") return moveToTop(admission.tracked);
    if (admission.kind === "giveUp") stop(admission.tracked.requestId);
    void send(input);
  };
  const format = usesJson ? "JSON" : "text, sent as UTF-8";
  return (
    <form
      className="panel client machine"
      aria-label="Client"
      onSubmit={(event) => event.preventDefault()}
    >
      {ROWS.map(({ kind, label, button }) => (
        <div className="machine-row" key={kind}>
          <label>
            {label}
            <input
              className="field"
              name={kind}
              value={texts[kind]}
              placeholder={
                kind === "query"
                  ? `${format} (optional)`
                  : name === ""
                    ? format
                    : `${format}, for ${name}`
              }
              autoComplete="off"
              spellCheck={false}
              autoCapitalize="none"
              aria-invalid={problem?.kind === kind}
              aria-describedby="client-result"
              onChange={({ target }) => {
                setTexts({ ...texts, [kind]: target.value });
                setProblem(null);
              }}
              onKeyDown={({ key, nativeEvent }) => {
                if (key === "Enter" && !nativeEvent.isComposing) submit(kind);
              }}
            />
          </label>
          <Button
            className={kind === "command" ? "primary" : ""}
            aria-disabled={unavailable !== null}
            onClick={() => submit(kind)}
          >
            {button}
          </Button>
        </div>
      ))}
      <RequestOptions choice={choice} onChange={setChoice} />
      <RequestResults requests={requests} problem={problem?.text ?? null} onStop={stop} />
    </form>
  );
}
