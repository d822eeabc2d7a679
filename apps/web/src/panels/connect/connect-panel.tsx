/** The 'Connect your program' panel, which shows code snippets with this cluster's addresses. */
import { speedText } from "@raftarium/narration";
import { customMachineOf } from "@raftarium/observer";
import { Fragment, useEffect, useRef, useState } from "react";
import { IS_ON_LOOPBACK } from "../../base/loopback.ts";
import { copyText } from "../../share/clipboard.ts";
import { CrashLeaderButton, useCanCrash } from "../../ui/crash-leader.tsx";
import { CloseButton, TextButton } from "../../ui/button.tsx";
import { useDismiss } from "../../ui/escape.ts";
import { reportResult } from "../../ui/notices.tsx";
import { Panel } from "../../ui/panel.tsx";
import { RealClusterLink } from "../../ui/real-cluster-link.tsx";
import { useCommands, useServices, useTimeline } from "../../state/hooks.ts";
import { openPanelsStore } from "../../state/open-panels.ts";
import { fetchMembers, clientAddresses, type Member } from "./client-addresses.ts";
import { MachineSnippet } from "./machine-snippet.tsx";
import "./connect.css";
import { SNIPPETS, EXAMPLE_PROGRAMS, type Snippet } from "./snippets.ts";

interface SnippetPickerProps {
  readonly title: string;
  readonly snippets: readonly Snippet[];
  readonly chosen: Snippet;
  readonly onChoose: (snippet: Snippet) => void;
}

/** A row of snippet choices. Radio buttons provide arrow-key navigation. */
function SnippetPicker({ title, snippets, chosen, onChoose }: SnippetPickerProps) {
  return (
    <p className="offers">
      <span>{title}</span>
      {snippets.map((snippet) => (
        <label key={snippet.name}>
          <input
            type="radio"
            name="offer"
            checked={snippet === chosen}
            onChange={() => onChoose(snippet)}
          />
          {snippet.name}
        </label>
      ))}
    </p>
  );
}

/**
 * Warns that leases count cluster time, so in slow motion they outlive their holders by minutes.
 */
function SlowMotionWarning() {
  const commands = useCommands();
  const speed = useTimeline(({ view }) => view.speed);
  if (speed >= 1) return null;
  return (
    <p>
      Leases count the cluster's time, which runs at {speedText(speed)} here.{" "}
      <TextButton onClick={() => reportResult(commands.setSpeed(1))}>Use real time</TextButton>
    </p>
  );
}

function RunInstructions({ file, run }: { readonly file: string; readonly run: string }) {
  // Attached nodes get no invitation, but the button works for those with an agent.
  const canCrash = useCanCrash();
  return (
    <>
      <p>
        Save it as <code translate="no">{file}</code>, start it with{" "}
        <code translate="no">{run}</code>
      </p>
      {canCrash ? (
        <p>
          <CrashLeaderButton label="Now crash the leader here" /> and watch it recover.
        </p>
      ) : (
        <p>
          <CrashLeaderButton />
        </p>
      )}
      <SlowMotionWarning />
    </>
  );
}

/** Matches the position after each address in a list, where a line break is preferred. */
const AFTER_ADDRESS = /(?<=:\d+"?,)/;

function Snippets({ addresses }: { readonly addresses: readonly string[] }) {
  const [chosen, setChosen] = useState<Snippet>(SNIPPETS[0] as Snippet);
  const text = chosen.text(addresses);
  const code = useRef<HTMLPreElement>(null);
  const isRemoteHost = !IS_ON_LOOPBACK;
  return (
    <>
      <SnippetPicker title="Snippets" snippets={SNIPPETS} chosen={chosen} onChoose={setChosen} />
      <SnippetPicker
        title="Examples"
        snippets={EXAMPLE_PROGRAMS}
        chosen={chosen}
        onChoose={setChosen}
      />
      <div className="code">
        <pre
          translate="no"
          ref={code}
          tabIndex={0}
          role="region"
          aria-label={`${chosen.name} snippet`}
        >
          {text.split(AFTER_ADDRESS).map((part, at) => (
            <Fragment key={at}>
              {part}
              <wbr />
            </Fragment>
          ))}
        </pre>
        <TextButton onClick={() => void copyText(text, code.current)}>copy</TextButton>
      </div>
      {chosen.prerequisite === "" ? null : (
        <p>
          Requires <code translate="no">{chosen.prerequisite}</code>
        </p>
      )}
      {isRemoteHost ? <p>The nodes answer only on the machine that they run on.</p> : null}
      {chosen.saved === undefined ? null : <RunInstructions {...chosen.saved} />}
    </>
  );
}

/** Returns the member list, and refetches it when a node is added, removed or readdressed. */
function useMembers(isLive: boolean, nodes: string): readonly Member[] {
  const [members, setMembers] = useState<readonly Member[]>([]);
  useEffect(() => {
    if (!isLive || nodes === "") return;
    const controller = new AbortController();
    // Errors are ignored, because the panel falls back to the addresses that the playground uses.
    fetchMembers(controller.signal).then(setMembers, () => {});
    return () => controller.abort();
  }, [isLive, nodes]);
  return members;
}

export default function ConnectPanel() {
  const isSimulated = useServices().simulation !== null;
  const isRecorded = useTimeline((state) => state.connection.state === "recorded");
  const isCustom = useTimeline(({ view }) => customMachineOf(view) !== undefined);
  const nodes = useTimeline(({ view }) => clientAddresses(view.nodes, []).join(" "));
  const members = useMembers(!isSimulated && !isRecorded, nodes);
  const addresses = useTimeline(({ view }) => clientAddresses(view.nodes, members).join(" "));
  const close = useDismiss(() => openPanelsStore.change({ connectOpen: false }), "#connect-button");
  return (
    <Panel
      name="connect"
      title="Connect your program"
      headerExtra={<CloseButton onClick={close} />}
    >
      {isSimulated || isRecorded ? (
        <p>
          {isSimulated
            ? "This cluster runs in your browser, where no other program can reach it. "
            : "This is a recording: there is nothing to connect to. "}
          <RealClusterLink />
        </p>
      ) : addresses === "" ? (
        <p className="empty">Looking up the addresses of the nodes…</p>
      ) : isCustom ? (
        <MachineSnippet addresses={addresses.split(" ")} />
      ) : (
        <Snippets addresses={addresses.split(" ")} />
      )}
    </Panel>
  );
}
