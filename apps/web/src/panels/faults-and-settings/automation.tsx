/** Controls for the autopilot and for saving, simulating and replaying recorded actions. */
import type { ActionFile } from "@raftarium/faults/action-file";
import { useState } from "react";
import { ActionButton } from "../../ui/action-button.tsx";
import { TextButton } from "../../ui/button.tsx";
import { downloadFile } from "../../share/save.ts";
import { showNotice, showError, uiStore } from "../../state/ui.ts";
import { useCommands, useServices, useStore } from "../../state/hooks.ts";
import { actionRecorder, runningReplay } from "../../commands/action-recorder.ts";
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

/** Reads a file of actions, with code that is loaded on first use. */
async function readActions(file: File): Promise<ActionFile> {
  const { readActionFile } = await import("@raftarium/faults/action-file");
  const { TEXT_BYTES_MAX, textOfFile } = await import("@raftarium/bytes/file-text");
  try {
    const start = await file.slice(0, TEXT_BYTES_MAX + 1).arrayBuffer();
    return readActionFile(textOfFile(new Uint8Array(start)));
  } catch (error) {
    throw new Error(`Cannot read ${file.name}: ${(error as Error).message}`, { cause: error });
  }
}

function RecordedActions() {
  const commands = useCommands();
  const { timeline, simulation, source } = useServices();
  const recorded = useStore(actionRecorder.actions);
  const replay = useStore(runningReplay);

  const saveAll = async () => {
    // A simulation records its actions with exact times, so prefer its record to the UI's.
    const { actions, nodeCount } =
      simulation === null
        ? { actions: recorded, nodeCount: actionRecorder.initialNodeIds().length }
        : (await simulation.moment(null)).run;
    if (actions.length === 0) showNotice("No actions have been recorded yet.");
    else {
      const { actionFileText } = await import("@raftarium/faults/action-file");
      downloadFile(
        [actionFileText(actions, nodeCount)],
        "application/json",
        "raftarium-actions.json",
      );
    }
  };
  const simulate = async () => {
    const { simulateActions } = await import("./simulate-actions.ts");
    await simulateActions(recorded, actionRecorder.initialNodeIds());
  };
  const run = async (file: File) => {
    if (commands.unavailable !== null) return showNotice(commands.unavailable);
    const stop = new AbortController();
    runningReplay.set(stop);
    try {
      const list = await readActions(file);
      // In the past, each of `commands` would start a branch of its own.
      const { seekUs } = timeline.getState();
      if (seekUs !== null) await simulation?.rewind(seekUs, false);
      const latestView = () => timeline.recording().view();
      showNotice(await replayRecordedActions(list, source.commands, latestView, stop.signal));
    } catch (error) {
      showError(error);
    } finally {
      runningReplay.set(null);
    }
  };
  return (
    <p className="control-line">
      Your actions: <TextButton onClick={() => void saveAll()}>save to a file</TextButton>
      {simulation === null ? (
        <TextButton onClick={() => void simulate().catch(showError)}>simulate them</TextButton>
      ) : null}
      {replay !== null ? (
        <TextButton onClick={() => replay.abort()}>stop the replay</TextButton>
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
