/**
 * The headline that summarizes the cluster in at most two lines. Truncated text expands on hover,
 * tap or focus.
 */
import { spansToText } from "@raftarium/narration";
import {
  diagnoseLeaderlessCluster,
  leaderOf,
  mostUpToDateNode,
  type ClusterView,
} from "@raftarium/observer";
import { useEffect, useRef, useState } from "react";
import { directionStore } from "../state/direction.ts";
import { pageHeadlineOf } from "../state/headline.ts";
import { isJsonEqual, useServices, useStore, useTimeline } from "../state/hooks.ts";
import { findLostMajority } from "../state/lost-data.ts";
import type { Simulation } from "../state/simulation.ts";
import { showError, uiStore } from "../state/ui.ts";
import { Button } from "../ui/button.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { RichText } from "../ui/rich-text.tsx";

const RecoveryLink = lazyComponent(() => import("./recovery-link.tsx"));

const WHY_ID = "why";

/** Returns true if a majority is down or has no data. Only the user knows whether it will be back. */
function lacksQuorum(view: ClusterView): boolean {
  if (view.nodes.length === 0 || leaderOf(view) !== undefined) return false;
  return (
    findLostMajority(view).length > 0 ||
    diagnoseLeaderlessCluster(view, mostUpToDateNode(view) ?? view.nodes[0]!)?.kind ===
      "few-running"
  );
}

function WhyButton() {
  const { timeline } = useServices();
  const isLoadingHistory = useTimeline((state) => state.isLoadingHistory);
  const [isSearching, setSearching] = useState(false);
  useEffect(() => {
    if (!isSearching || isLoadingHistory) return undefined;
    const search = new AbortController();
    void import("../walkthrough/open-cause.ts")
      .then(({ openCause }) => openCause(timeline, WHY_ID, search.signal))
      .catch((error: unknown) => search.signal.aborted || showError(error))
      .finally(() => setSearching(false));
    return () => search.abort();
  }, [timeline, isSearching, isLoadingHistory]);
  return (
    <Button
      className="primary why-button"
      data-line={WHY_ID}
      aria-disabled={isSearching}
      title="Opens the step that broke a rule or failed a check"
      onClick={() => setSearching(true)}
    >
      {isSearching ? "Searching…" : "Why?"}
    </Button>
  );
}

function LoadingProgress({ simulation }: { readonly simulation: Simulation }) {
  const { loadedPercent: percent } = useStore(simulation.state);
  return percent === null ? null : <i className="past-mark">Loading the run: {percent}%. </i>;
}

export function Headline() {
  const { simulation, timeline } = useServices();
  const { startingOver } = useStore(uiStore);
  const failure = useTimeline(({ connection }) =>
    connection.state === "lost" ? connection.detail : "",
  );
  const lost = startingOver ? "Starting over…" : failure;
  const direction = useStore(directionStore);
  const { spans, isBroken } = useTimeline(
    ({ view }) => pageHeadlineOf(view, direction, timeline.recording().availability),
    isJsonEqual,
  );
  // When a past moment is shown, the headline says so but omits the timestamp. The timeline already
  // shows it, and it would truncate the headline.
  const isPast = useTimeline(
    ({ seekUs, connection }) => seekUs !== null && connection.state !== "recorded",
  );
  const omitsHeartbeats = useTimeline(({ view, live }) => !live && view.omitsHeartbeats === true);
  const mark =
    (isPast ? "Viewing the past. " : "") +
    (omitsHeartbeats ? "Idle heartbeats are omitted here. " : "");
  const offersRecovery = useTimeline(
    ({ view, live }) => live && direction.view === null && lost === "" && lacksQuorum(view),
  );
  const line = useRef<HTMLParagraphElement>(null);
  const [whole, setWhole] = useState(false);
  /** Expands the headline if it is truncated. */
  const open = () => {
    const { scrollWidth = 0, clientWidth = 0 } = line.current ?? {};
    const { scrollHeight = 0, clientHeight = 0 } = line.current ?? {};
    setWhole(scrollWidth > clientWidth || scrollHeight > clientHeight + 4);
  };
  const close = () => setWhole(false);
  return (
    <>
      <div className="sentence-place" onPointerEnter={open} onPointerLeave={close}>
        <p
          ref={line}
          className={isBroken ? "sentence broken" : "sentence"}
          data-whole={whole ? "" : undefined}
          tabIndex={0}
          onFocus={open}
          onBlur={close}
        >
          {simulation === null ? null : <LoadingProgress simulation={simulation} />}
          {mark === "" ? null : <i className="past-mark">{mark}</i>}
          {lost === "" ? <RichText spans={spans} glossary="keyboard" /> : lost}
          {offersRecovery ? <RecoveryLink /> : null}
        </p>
        <p className="visually-hidden" role="status">
          {mark}
          {lost === "" ? spansToText(spans) : lost}
        </p>
      </div>
      {isBroken && lost === "" ? <WhyButton /> : null}
    </>
  );
}
