/** The inspector of a client: its name, endpoints, watches, leases, errors, outages and findings. */
import { clientName } from "@raftarium/narration";
import { clientById, clientLabel, type ClientState, type ClusterView } from "@raftarium/observer";
import { CLIENT_FAULT_LABELS } from "@raftarium/scene/clients";
import { useEffect, useRef, useState, type ReactNode } from "react";
import ClientMenu, { NAME_FIELD_ID } from "../../stage/client-menu.tsx";
import { useCommands, useServices, useThrottledView } from "../../state/hooks.ts";
import { seekTo } from "../../state/seek.ts";
import { uiStore } from "../../state/ui.ts";
import { Button, TextButton } from "../../ui/button.tsx";
import { useDismiss } from "../../ui/escape.ts";
import { formatMoment } from "../../ui/clock.ts";
import { MenuButton } from "../../ui/menu-button.tsx";
import { reportResult } from "../../ui/notices.tsx";
import { Panel } from "../../ui/panel.tsx";
import { inspectClient, showFindings } from "../../state/open-panels.ts";
import { isSubmitKey } from "../../ui/enter-key.ts";
import {
  formatEndpoints,
  formatErrors,
  formatLeases,
  formatOutage,
  formatWatches,
} from "./client-facts.ts";
import { autoScrollTo } from "../../ui/attention.ts";
import "./client-inspector.css";

const NAME_LENGTH_MAX = 60;

interface ClientProps {
  readonly view: ClusterView;
  readonly client: ClientState;
}

/** The field that names a client. It saves on Enter and when it loses the focus. */
function NameField({ client }: Pick<ClientProps, "client">) {
  const commands = useCommands();
  const [draft, setDraft] = useState<string | null>(null);
  const save = () => {
    if (draft === null) return;
    const result = commands.act({ kind: "name-client", clientId: client.id, name: draft.trim() });
    reportResult(result);
    void result.then(() => setDraft((now) => (now === draft ? null : now)));
  };
  return (
    <input
      id={NAME_FIELD_ID}
      className="field"
      aria-label="Name"
      placeholder={`Name: ${clientName({ ...client, name: "" }).name}`}
      maxLength={NAME_LENGTH_MAX}
      spellCheck={false}
      readOnly={commands.unavailable !== null}
      value={draft ?? client.name}
      onChange={(event) => setDraft(event.target.value)}
      onBlur={save}
      onKeyDown={(event) => {
        if (isSubmitKey(event)) save();
        if (event.key !== "Escape" || draft === null) return;
        event.preventDefault();
        setDraft(null);
      }}
    />
  );
}

function Fact({ name, items }: { readonly name: string; readonly items: readonly ReactNode[] }) {
  return (
    <div>
      <dt>{name}</dt>
      {items.length === 0 ? <dd className="muted">none</dd> : null}
      {items.map((item, at) => (
        <dd key={at}>{item}</dd>
      ))}
    </div>
  );
}

function Facts({ view, client }: ClientProps) {
  const services = useServices();
  const isOwn = ({ clientId }: { readonly clientId: string }) => clientId === client.id;
  const outages = (view.outages ?? []).filter(isOwn).map((outage) => (
    <>
      <TextButton title="Show this moment" onClick={() => seekTo(services.timeline, outage.fromUs)}>
        {formatMoment(services, outage.fromUs)}
      </TextButton>{" "}
      {formatOutage(outage, services.timeline.recording().availability)}
    </>
  ));
  const findings = (view.findings ?? []).filter(isOwn).map((finding) => (
    <TextButton key={finding.atUs} onClick={() => showFindings(finding)}>
      {finding.kind}
    </TextButton>
  ));
  return (
    <dl className="client-facts scrolls" tabIndex={0}>
      {findings.length === 0 ? null : <Fact name="findings" items={findings.toReversed()} />}
      <Fact name="endpoint" items={formatEndpoints(view, client)} />
      <Fact name="watches" items={formatWatches(client)} />
      <Fact name="leases" items={formatLeases(view, client, view.timeUs)} />
      <Fact name="errors" items={formatErrors(client)} />
      <Fact name="outages" items={outages.toReversed()} />
      <Fact name="id" items={[client.id]} />
      {client.agent === "" ? null : <Fact name="agent" items={[client.agent]} />}
    </dl>
  );
}

/** Selects another client, including those for which the stage has no room. */
function ClientPicker({ view: { clients = [] }, client }: ClientProps) {
  return (
    <select
      className="text-button"
      aria-label="Inspected client"
      value={client.id}
      onChange={(event) => inspectClient(event.target.value)}
    >
      {clients.map((each) => (
        <option key={each.id} value={each.id}>
          {clientLabel(each)}
        </option>
      ))}
    </select>
  );
}

export default function ClientInspector({ clientId }: { readonly clientId: string }) {
  const { view } = useThrottledView();
  const commands = useCommands();
  const panel = useRef<HTMLElement>(null);
  // In a small window, the inspector opens below the visible part of the page.
  useEffect(() => {
    autoScrollTo(panel.current);
  }, []);
  const close = useDismiss(
    () => uiStore.change({ selectedClientId: null }),
    ".client-button.selected",
  );
  const client = clientById(view, clientId);
  if (client === undefined) return null;
  const { fault } = client;
  const restore = () =>
    reportResult(commands.act({ kind: "client-fault", clientId, fault: "restore" }));
  const header = (
    <>
      <ClientPicker view={view} client={client} />
      <TextButton aria-label="Close the inspector" onClick={close}>
        close
      </TextButton>
    </>
  );
  return (
    <Panel
      ref={panel}
      name="inspector"
      className="inspector client-inspector"
      title="Inspector"
      headerExtra={header}
    >
      <div className="action-row">
        <NameField key={clientId} client={client} />
        <MenuButton renderMenu={(props) => <ClientMenu clientId={clientId} {...props} />}>
          Faults
        </MenuButton>
        <Button
          className={fault === undefined ? "" : "primary"}
          aria-disabled={fault === undefined || commands.unavailable !== null}
          onClick={fault === undefined ? undefined : restore}
        >
          Restore
        </Button>
      </div>
      {fault === undefined ? null : (
        <p className="excluded">Fault: {CLIENT_FAULT_LABELS[fault]}.</p>
      )}
      <Facts view={view} client={client} />
    </Panel>
  );
}
