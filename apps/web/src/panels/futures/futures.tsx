/**
 * Shows the branches ("futures" in the UI) of a simulation below the tape. Each is a line from its
 * fork point, labelled with the action that started it and its last state.
 */
import { actionWords } from "@raftarium/faults";
import { sentenceOf } from "@raftarium/words";
import type { Future } from "@raftarium/simulator/cluster";
import type { CSSProperties } from "react";
import { WordsLine } from "../../ui/words.tsx";
import type { Simulation, SimulationState } from "../../sources/simulation.ts";
import { useServices, useStore } from "../../state/use.ts";
import { Compared } from "./futures-compared.tsx";

interface TimeScale {
  /** Maps a time to a horizontal pixel position. */
  readonly x: (us: number) => number;
  readonly width: number;
  readonly nowUs: number;
}

function nameOf({ parentId, begunBy }: Future): string {
  if (begunBy !== null) return actionWords(begunBy);
  return parentId === null ? "left alone" : "left alone from here";
}

/** Positions a label after the fork point, or before it if there is too little space. */
function besides(at: number, width: number): CSSProperties {
  return at < width * 0.6
    ? { left: at + 8, maxWidth: width - at - 8 }
    : { right: width - at + 8, maxWidth: at - 8 };
}

interface FutureLineProps extends TimeScale {
  readonly future: Future;
  readonly state: SimulationState;
  readonly onGo: (futureId: number) => void;
}

function FutureLine({ future, state, onGo, x, width, nowUs }: FutureLineProps) {
  const isHere = future.id === state.hereId;
  const from = x(future.partedUs);
  const to = Math.max(from + 4, x(isHere ? nowUs : future.endUs));
  const left = state.left.get(future.id);
  const here = state.futures.find(({ id }) => id === state.hereId);
  return (
    <li aria-current={isHere ? "true" : undefined}>
      <i className="future-span" style={{ left: from, width: to - from }} />
      <span className="future-name" style={besides(from, width)}>
        <button
          type="button"
          aria-disabled={isHere}
          title={isHere ? "This future is shown" : "Go on with this future, where it was left"}
          onClick={() => (isHere ? undefined : onGo(future.id))}
        >
          <b>{nameOf(future)}</b>
          {isHere || left === undefined ? null : (
            <span>
              {" "}
              <WordsLine words={sentenceOf(left)} />
            </span>
          )}
        </button>
        {isHere || left === undefined || here === undefined ? null : (
          <Compared
            futures={state.futures}
            hereId={here.id}
            other={future}
            names={[nameOf(here), nameOf(future)]}
            left={left}
          />
        )}
      </span>
    </li>
  );
}

function Lines({ simulation, ...place }: TimeScale & { readonly simulation: Simulation }) {
  const state = useStore(simulation.state);
  if (state.futures.length < 2) return null;
  return (
    <ol className="futures" aria-label="Futures" style={{ width: place.width }}>
      {state.futures.map((future) => (
        <FutureLine
          key={future.id}
          future={future}
          state={state}
          onGo={(futureId) => simulation.go(futureId)}
          {...place}
        />
      ))}
    </ol>
  );
}

export function Futures(place: TimeScale) {
  const { simulation } = useServices();
  return simulation === null ? null : <Lines simulation={simulation} {...place} />;
}
