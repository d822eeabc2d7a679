/** Controls for the autopilot and for saving, simulating and replaying recorded actions. */
import type { TimedAction } from "@raftarium/faults";
import { useRef, useState } from "react";
import { ActionButton } from "../../ui/action-button.tsx";
import { TextButton } from "../../ui/button.tsx";
import { downloadFile } from "../../share/save.ts";
import { showNotice, showError, uiStore } from "../../state/ui.ts";
import { useCommands, useServices, useStore } from "../../state/hooks.ts";
import { actionRecorder } from "../../commands/action-recorder.ts";
import { SettingsGroup } from "./fields.tsx";
import { replayRecordedActions } from "./replay.ts";

function Autopilot() {
  const { autopilotSeed } = useStore(uiStore);
  const { unavailable } = useCommands();
  const [seed, setSeed] = useState(String(autopilotSeed ?? 42));
  const isActive = autopilotSeed !== null;
  return (
    <div className="control-row">
      <label className="control">
        Seed
        <input
          className="field"
          inputMode="numeric"
          pattern="[0-9]*"
          value={seed}
          disabled={isActive}
          onChange={(event) => setSeed(event.target.value.replaceAll(/\D/g, "").slice(0, 9))}
        />
      </label>
      <ActionButton
        label={isActive ? "Stop the autopilot" : "Autopilot"}
        title="The autopilot injects and repairs random faults, and always leaves a majority"
        reason={isActive ? null : unavailable}
        onClick={() => uiStore.change({ autopilotSeed: isActive ? null : Number(seed) })}
      />
    </div>
  );
}

/** Lazily loads the code that reads and validates action files. */
const loadFileCodecs = async () => ({
  ...(await import("@raftarium/faults/action-file")),
  ...(await import("@raftarium/protocol/file-text")),
});

/** Delay before the first action, so that the simulated cluster can elect a leader. */
const BEFORE_US = 1_500_000;
/** Time simulated after the last action, so that its effect is visible. */
const AFTER_US = 1_000_000;

/** Opens a simulation with the same number of nodes and the same recorded actions. */
async function simulate(recorded: readonly TimedAction[], nodeCount: number): Promise<void> {
  // Drop step actions: they refer to message ids, which differ in the simulation.
  const actions = recorded
    .filter(({ action }) => action.kind !== "step")
    .map(({ atUs, action }) => ({ atUs: atUs + BEFORE_US, action }));
  const last = actions.at(-1);
  if (last === undefined) return showNotice("No actions have been recorded yet.");
  const { encodeRunUrl } = await import("../../sources/simulation-url.ts");
  const run = { seed: 42, nodeCount, actions };
  const shared = { run, atUs: last.atUs + AFTER_US, traceHash: null };
  const address = await encodeRunUrl(shared, location.href);
  if (address === null)
    showNotice("The actions do not fit into a simulation link. Save them to a file instead.");
  else location.assign(address);
}

function RecordedActions() {
  const commands = useCommands();
  const { timeline, simulation } = useServices();
  const recorded = useStore(actionRecorder.actions);
  const replayController = useRef<AbortController | null>(null);
  const [isReplaying, setReplaying] = useState(false);

  const saveAll = async () => {
    // A simulation records its actions with exact times, so prefer its record to the UI's.
    const actions = simulation === null ? recorded : (await simulation.moment(null)).run.actions;
    if (actions.length === 0) showNotice("No actions have been recorded yet.");
    else {
      const { actionFileText } = await loadFileCodecs();
      downloadFile([actionFileText(actions)], "application/json", "raftarium-actions.json");
    }
  };
  const run = async (file: File) => {
    try {
      const { readActionFile, textOfFile } = await loadFileCodecs();
      const actions = readActionFile(textOfFile(new Uint8Array(await file.arrayBuffer())));
      const stop = new AbortController();
      replayController.current = stop;
      setReplaying(true);
      const rejections = await replayRecordedActions(
        actions,
        commands,
        () => timeline.getState().view,
        stop.signal,
      );
      const done = `${actions.length - rejections.length} of ${actions.length} actions were replayed.`;
      showNotice(rejections.length === 0 ? done : `${done} ${rejections[0]}`);
    } catch (error) {
      showError(error);
    } finally {
      setReplaying(false);
    }
  };
  return (
    <p className="control-line">
      Your actions: <TextButton onClick={() => void saveAll()}>save to a file</TextButton>
      {simulation === null ? (
        <TextButton onClick={() => void simulate(recorded, timeline.getState().view.nodes.length)}>
          simulate them
        </TextButton>
      ) : null}
      {isReplaying ? (
        <TextButton onClick={() => replayController.current?.abort()}>stop the replay</TextButton>
      ) : (
        <label className="text-button">
          replay a file
          <input
            type="file"
            accept="application/json,.json"
            className="visually-hidden"
            onChange={(event) => {
              const [file] = event.target.files ?? [];
              event.target.value = "";
              if (file !== undefined) void run(file);
            }}
          />
        </label>
      )}
    </p>
  );
}

export function AutomationGroup() {
  return (
    <SettingsGroup title="Autopilot and replay" categories={[]}>
      <Autopilot />
      <RecordedActions />
    </SettingsGroup>
  );
}
