/** Controls for the autopilot and for saving, simulating and replaying recorded actions. */
import type { TimedAction } from "@raftarium/faults";
import { randomLcg } from "d3";
import { useEffect, useEffectEvent, useRef, useState } from "react";
import { Button, TextButton } from "../../ui/button.tsx";
import { save } from "../../share/save.ts";
import { notice, noticeFailure } from "../../state/ui.ts";
import { useCommands, useServices, useStore } from "../../state/use.ts";
import { nextAction, type Chance } from "./autopilot.ts";
import { diary } from "../../commands/diary.ts";
import { Group } from "./fields.tsx";
import { replay } from "./replay.ts";

/** The interval between autopilot actions, long enough to watch the effect of each. */
const PAUSE_MS = 4000;

function Autopilot() {
  const commands = useCommands();
  const { timeline } = useServices();
  const [seed, setSeed] = useState("42");
  const [flies, setFlies] = useState(false);
  const onTurn = useEffectEvent((chance: Chance) => {
    const { view } = timeline.getState();
    const action = view.frozen ? null : nextAction(view, chance);
    // Rejections are ignored, because the autopilot tries again on its next tick.
    if (action !== null) void commands.act(action);
  });
  useEffect(() => {
    if (!flies) return undefined;
    const chance = randomLcg(Number(seed));
    onTurn(chance);
    const timer = setInterval(() => onTurn(chance), PAUSE_MS);
    return () => clearInterval(timer);
  }, [flies, seed]);
  return (
    <div className="control-row">
      <label className="control">
        Seed
        <input
          className="field"
          inputMode="numeric"
          pattern="[0-9]*"
          value={seed}
          disabled={flies}
          onChange={(event) => setSeed(event.target.value.replaceAll(/\D/g, "").slice(0, 9))}
        />
      </label>
      <Button onClick={() => setFlies(!flies)}>{flies ? "Stop the autopilot" : "Autopilot"}</Button>
    </div>
  );
}

/** Lazily loads the code that reads and validates action files. */
const files = async () => ({
  ...(await import("@raftarium/faults/action-file")),
  ...(await import("@raftarium/protocol/file-text")),
});

/** Delay before the first action, so that the simulated cluster can elect a leader. */
const BEFORE_US = 1_500_000;
/** Time simulated after the last action, so that its effect is visible. */
const AFTER_US = 1_000_000;

/** Opens a simulation with the same number of nodes and the same recorded actions. */
async function simulate(noted: readonly TimedAction[], nodeCount: number): Promise<void> {
  // Drop step actions: they refer to message ids, which differ in the simulation.
  const actions = noted
    .filter(({ action }) => action.kind !== "step")
    .map(({ atUs, action }) => ({ atUs: atUs + BEFORE_US, action }));
  const last = actions.at(-1);
  if (last === undefined) return notice("Nothing was done yet.");
  const { addressOf } = await import("../../sources/simulation-address.ts");
  const run = { seed: 42, nodeCount, actions };
  const shared = { run, atUs: last.atUs + AFTER_US, traceHash: null };
  const address = await addressOf(shared, location.href);
  if (address === null) notice("Too much was done for a simulation: save the list.");
  else location.assign(address);
}

function Actions() {
  const commands = useCommands();
  const { timeline, simulation } = useServices();
  const noted = useStore(diary.actions);
  const again = useRef<AbortController | null>(null);
  const [runs, setRuns] = useState(false);

  const saveAll = async () => {
    // A simulation has its own exact record of the actions and their times.
    const actions = simulation === null ? noted : (await simulation.moment(null)).run.actions;
    if (actions.length === 0) notice("Nothing was done yet.");
    else {
      const { actionFileText } = await files();
      save([actionFileText(actions)], "application/json", "raftarium-actions.json");
    }
  };
  const run = async (file: File) => {
    try {
      const { readActionFile, textOfFile } = await files();
      const actions = readActionFile(textOfFile(new Uint8Array(await file.arrayBuffer())));
      const stop = new AbortController();
      again.current = stop;
      setRuns(true);
      const refused = await replay(actions, commands, () => timeline.getState().view, stop.signal);
      const done = `${actions.length - refused.length} of ${actions.length} actions were done again.`;
      notice(refused.length === 0 ? done : `${done} ${refused[0]}`);
    } catch (error) {
      noticeFailure(error);
    } finally {
      setRuns(false);
    }
  };
  return (
    <p className="control-line">
      What was done here: <TextButton onClick={() => void saveAll()}>save the list</TextButton>
      {simulation === null ? (
        <TextButton onClick={() => void simulate(noted, timeline.getState().view.nodes.length)}>
          simulate it
        </TextButton>
      ) : null}
      {runs ? (
        <TextButton onClick={() => again.current?.abort()}>stop doing it again</TextButton>
      ) : (
        <label className="text-button">
          do a list again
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

export function ByHand() {
  return (
    <Group title="By itself, and again" parts={[]}>
      <Autopilot />
      <Actions />
    </Group>
  );
}
