/** The client panel for a custom state machine, a form that sends commands and queries. */
import { customMachineOf } from "@raftarium/observer";
import { useMemo, useState, type PropsWithChildren } from "react";
import { createMachineSender, validateMachineInput } from "../../commands/machine-client.ts";
import { useCommands, useTimeline } from "../../state/hooks.ts";
import { Button } from "../../ui/button.tsx";
import { isSubmitKey } from "../../ui/enter-key.ts";
import { RequestOptions } from "./request-options.tsx";
import { refusalStore, useRequests } from "./use-requests.ts";
import "./machine-panel.css";

type Kind = "command" | "query";

const ROWS = [
  { kind: "command", label: "Command", button: "Propose" },
  { kind: "query", label: "Query", button: "Query" },
] as const;

export default function MachinePanel({ children }: PropsWithChildren) {
  const name = useTimeline(({ view }) => customMachineOf(view)?.name ?? "");
  const usesJson = useTimeline(({ view }) => customMachineOf(view)?.usesJson === true);
  const { unavailable } = useCommands();
  const sender = useMemo(() => createMachineSender({ usesJson }), [usesJson]);
  const { settings, setSettings, invalidField, ...requests } = useRequests(sender);
  const [texts, setTexts] = useState({ command: "", query: "" });

  const submit = (kind: Kind): void => {
    const key = usesJson ? texts[kind].trim() : texts[kind];
    const operation = kind === "command" ? "put" : "get";
    const message = validateMachineInput(kind, key, { usesJson });
    requests.submit(
      { operation, key, value: "" },
      message === null ? null : { message, field: kind },
    );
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
              aria-invalid={kind === invalidField}
              aria-describedby="client-result"
              onChange={({ target }) => {
                setTexts({ ...texts, [kind]: target.value });
                refusalStore.set(null);
              }}
              onKeyDown={(event) => {
                if (isSubmitKey(event)) submit(kind);
              }}
            />
          </label>
          <Button
            className={kind === "command" ? "primary" : ""}
            data-control={button}
            aria-disabled={unavailable !== null}
            onClick={() => submit(kind)}
          >
            {button}
          </Button>
        </div>
      ))}
      <RequestOptions choice={settings} onChange={setSettings} />
      {children}
    </form>
  );
}
