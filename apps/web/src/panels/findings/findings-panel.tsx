/** Lists the findings about client programs, with the evidence and the usual fix of the open one. */
import { formatDuration } from "@raftarium/narration";
import { clientById, clientLabel, type ClientFinding } from "@raftarium/observer";
import { useSelector, useServices, useTimeline } from "../../state/hooks.ts";
import { Button, CloseButton } from "../../ui/button.tsx";
import { useDismiss } from "../../ui/escape.ts";
import { formatClock } from "../../ui/format.ts";
import { Panel } from "../../ui/panel.tsx";
import { openPanelsStore } from "../../state/open-panels.ts";
import { showMoment } from "./link.ts";
import { clientFindingKey, useFindings } from "./use-findings.ts";
import "./findings.css";

/** Renders text in which backticks enclose code. */
function TextWithCode({ text }: { readonly text: string }) {
  return text.split(/`([^`]+)`/).map((part, at) =>
    at % 2 === 1 ? (
      <code translate="no" key={at}>
        {part}
      </code>
    ) : (
      part
    ),
  );
}

function Details({ finding }: { readonly finding: ClientFinding }) {
  const { timeline } = useServices();
  const { clientId, evidence, waitedUs, fix } = finding;
  const label = useTimeline(() => {
    const client = clientById(timeline.recording().view(), clientId);
    return client === undefined ? clientId : clientLabel(client);
  });
  return (
    <div className="finding-details">
      <p className="muted">
        Client: {label}.{waitedUs > 0 ? ` Waited ${formatDuration(waitedUs / 1000)}.` : ""}
      </p>
      <h3 className="panel-title">Evidence</h3>
      <ul>
        {[...new Set(evidence)].map((sentence) => (
          <li key={sentence}>{sentence}</li>
        ))}
      </ul>
      <h3 className="panel-title">Usual fix</h3>
      <p className="fix">
        <TextWithCode text={fix} />
      </p>
      <Button onClick={() => showMoment(timeline, finding)}>Show this moment</Button>
    </div>
  );
}

export default function FindingsPanel() {
  const { timeline } = useServices();
  const findings = useFindings();
  const chosenKey = useSelector(
    openPanelsStore,
    ({ finding }) => finding && clientFindingKey(finding),
  );
  const open =
    findings.find((finding) => clientFindingKey(finding) === chosenKey) ?? findings.at(-1);
  const close = useDismiss(() => openPanelsStore.change({ findingsOpen: false }));
  return (
    <Panel name="findings" title="Findings" headerExtra={<CloseButton onClick={close} />}>
      {findings.length === 0 ? <p className="empty">There are no findings.</p> : null}
      <ol>
        {findings.map((finding) => (
          <li key={clientFindingKey(finding)}>
            <button
              type="button"
              className="finding"
              aria-expanded={finding === open}
              onClick={() => openPanelsStore.change({ finding })}
            >
              <b>{finding.severity === "failure" ? "FAIL" : "WARN"}</b>{" "}
              <code translate="no">{finding.kind}</code>{" "}
              <time>{formatClock(finding.atUs - timeline.recording().startUs())}</time>{" "}
              <span>{finding.summary}</span>
            </button>
            {finding === open ? <Details finding={finding} /> : null}
          </li>
        ))}
      </ol>
    </Panel>
  );
}
