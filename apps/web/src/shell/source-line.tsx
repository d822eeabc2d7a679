/**
 * The status line above the cluster drawing. It names the data source (real processes, a recording
 * or a simulation) and links to the other sources.
 */
import { NODES_MAX } from "@raftarium/faults";
import { leaderOf, type ClusterView } from "@raftarium/observer";
import { useState } from "react";
import { useCommands, useSelector, useServices, useStore, useTimeline } from "../state/hooks.ts";
import { copyLink } from "../share/link.ts";
import { parseSeededRun } from "../sources/seeded-run.ts";
import type { Origin, Simulation, SimulationState } from "../sources/simulation.ts";
import { LiveSourceLabel } from "./live-source-label.tsx";
import { showNotice, showError, ui } from "../state/ui.ts";
import { reportResult } from "../ui/notices.tsx";
import { InvariantStatus } from "./invariant-status.tsx";
import { IS_STATIC_BUILD, RealClusterLink } from "./real-cluster-link.tsx";

function Simulated({ simulation }: { readonly simulation: Simulation }) {
  const { seed, nodeCount, isLoading, isOfAnotherVersion } = useStore(simulation.state);
  const services = useServices();
  const [copying, setCopying] = useState(false);
  const copy = () => {
    setCopying(true);
    void copyLink(services).finally(() => setCopying(false));
  };
  return (
    <>
      <strong>Simulated</strong>, <NewSimulationForm seed={seed} nodeCount={nodeCount} />
      {isLoading ? " · on its way there…" : null}
      {isOfAnotherVersion ? " · from another version: it may differ" : null}
      {" · "}
      <button type="button" aria-disabled={copying} onClick={copy}>
        copy link<Wide> to this moment</Wide>
      </button>
      {" · "}
      {IS_STATIC_BUILD ? (
        <RealClusterPopover />
      ) : (
        <a href=".">
          <Wide>see </Wide>real processes
        </a>
      )}
    </>
  );
}

/** Formats a wall-clock time, such as "12:03:04". */
function clockTime(atMs: number): string {
  return new Date(atMs).toLocaleTimeString("en-GB");
}

/** Labels a simulated copy of the live cluster, which otherwise looks identical to it. */
function Copied({ origin }: { readonly origin: Origin }) {
  const { open } = useServices();
  return (
    <>
      <strong>
        Simulated from <Wide>your cluster at </Wide>
        {clockTime(origin.atMs)}
      </strong>
      {" · "}
      <button type="button" onClick={() => open(origin.live)}>
        back<Wide> to the live one</Wide>
      </button>
    </>
  );
}

/** The 'What if…' button, which copies the frozen live cluster into a simulation. */
function WhatIf() {
  const { source, timeline, open } = useServices();
  const copying = useSelector(ui, (state) => state.copying);
  const go = () => {
    if (copying) return;
    ui.change({ copying: true });
    void import("../sources/what-if.ts")
      .then(({ whatIf }) => whatIf(source, timeline.getState().view))
      .then((simulation) => open(simulation, simulation))
      .catch(showError)
      .finally(() => ui.change({ copying: false }));
  };
  return (
    <button
      type="button"
      aria-disabled={copying}
      title="Go on from this very moment in a simulation; the real cluster stays as it is"
      onClick={go}
    >
      {copying ? "copying…" : "What if…"}
    </button>
  );
}

/** A form that starts a new simulation. The seed determines its timeouts, delays and elections. */
function NewSimulationForm({ seed, nodeCount }: Pick<SimulationState, "seed" | "nodeCount">) {
  const fields = [
    ["Seed", "simulate", seed + 1, undefined],
    ["Nodes", "nodes", nodeCount, 9],
  ] as const;
  return (
    <>
      <button type="button" popoverTarget="another-cluster" title="Another cluster">
        seed {seed}
      </button>
      <form id="another-cluster" className="source-more" popover="auto" method="get">
        {fields.map(([label, name, value, max]) => (
          <label key={name}>
            {label}
            <input
              className="field"
              name={name}
              type="number"
              min={1}
              max={max}
              required
              defaultValue={value}
            />
          </label>
        ))}
        <button type="submit" className="button primary">
          Begin
        </button>
      </form>
    </>
  );
}

/** Text that is hidden on narrow screens. */
function Wide({ children }: { readonly children: string }) {
  return <span className="wide">{children}</span>;
}

function RealClusterPopover() {
  return (
    <>
      <button type="button" popoverTarget="real-processes">
        <Wide>run it with </Wide>real processes
      </button>
      <span id="real-processes" className="source-more" popover="auto">
        <RealClusterLink />
      </span>
    </>
  );
}

const seededRun = parseSeededRun(new URLSearchParams(location.search));

function addNodeDisabledReason(view: ClusterView): string | null {
  if (view.frozen) return "Time is frozen: no node can join.";
  if (leaderOf(view) === undefined) return "There is no leader: no node can join.";
  return view.nodes.length < NODES_MAX ? null : `There is room for ${NODES_MAX} nodes.`;
}

function AddNode() {
  const commands = useCommands();
  const found = useTimeline((state) => addNodeDisabledReason(state.view));
  const reason = commands.unavailable ?? found;
  return (
    <button
      type="button"
      aria-disabled={reason !== null}
      title={reason ?? "One more node: it learns what the others know, then it votes"}
      onClick={() =>
        reason === null ? reportResult(commands.act({ kind: "add-node" })) : showNotice(reason)
      }
    >
      Add node
    </button>
  );
}

export function SourceLine() {
  const { simulation } = useServices();
  const recorded = useTimeline((state) => state.connection.state === "recorded");
  const frozen = useTimeline(({ view, seekUs }) => view.frozen && seekUs === null);
  const origin = simulation?.origin ?? null;
  return (
    <div className="source-line">
      {origin !== null ? (
        <Copied origin={origin} />
      ) : simulation !== null ? (
        <Simulated simulation={simulation} />
      ) : recorded ? (
        <>
          <strong>{seededRun === null ? "Recorded" : "Simulated under trial"}</strong>
          {seededRun === null ? null : `, seed ${seededRun.seed}, ${seededRun.seconds} s`}
          {" · "}
          <a href=".">{IS_STATIC_BUILD ? "see a simulated cluster" : "see real processes"}</a>
        </>
      ) : (
        <>
          <LiveSourceLabel />
          {" · "}
          {frozen ? (
            <WhatIf />
          ) : (
            <a href="?simulate">
              simulate<Wide> a cluster</Wide>
            </a>
          )}
        </>
      )}
      {recorded ? null : (
        <>
          {" · "}
          <AddNode />
        </>
      )}
      <InvariantStatus />
    </div>
  );
}
