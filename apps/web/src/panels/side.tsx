/**
 * The right column, which holds the lessons, client, pending events, inspector, event feed and
 * network panels.
 */
import { customMachineOf } from "@raftarium/observer";
import { Activity } from "react";
import { FirstVisitBanner } from "../lessons/first-visit.tsx";
import { challengeNavigation } from "../state/challenge-navigation.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { useStore, useTimeline } from "../state/hooks.ts";
import { ClientPanel } from "./client/client-panel.tsx";
import { LazyPendingEventsPanel } from "./due/due-panel.tsx";
import { FeedPanel } from "./feed/feed-panel.tsx";
import { Inspector } from "./inspector/inspector.tsx";
import { openPanelsStore } from "./sheets.ts";

const ConnectPanel = lazyComponent(() => import("./connect/connect-panel.tsx"));
const FindingsPanel = lazyComponent(() => import("./findings/findings-panel.tsx"));
const MachinePanel = lazyComponent(() => import("./client/machine-panel.tsx"));
const NetworkPanel = lazyComponent(() => import("./network/network-panel.tsx"));
const RequestsPanel = lazyComponent(() => import("./requests/requests-panel.tsx"));
const RulesPanel = lazyComponent(() => import("../rules/rules-panel.tsx"));
const Challenges = lazyComponent(() => import("../challenges/challenges.tsx"));
const Lessons = lazyComponent(() => import("../lessons/lessons.tsx"));

/** Renders the client form that suits the cluster's state machine. */
function ClientForm() {
  const isCustom = useTimeline(({ view }) => customMachineOf(view) !== undefined);
  return isCustom ? <MachinePanel /> : <ClientPanel />;
}

export function SidePanels() {
  const { networkOpen, findingsOpen, connectOpen, requestsOpen, rulesOpen } =
    useStore(openPanelsStore);
  const isCovered = networkOpen || findingsOpen;
  const { shown, needsClientPanel } = useStore(lessonNavigation);
  const challenge = useStore(challengeNavigation);
  const isDueFirst =
    challenge.shown === "challenge"
      ? !challenge.usesClient
      : shown === "lesson" && !needsClientPanel;
  // The client panel is hidden instead of unmounted, so that it keeps its input and its results.
  const client = (
    <Activity key="client" mode={isCovered ? "hidden" : "visible"}>
      <ClientForm />
    </Activity>
  );
  const due = <LazyPendingEventsPanel key="due" />;
  const rules = rulesOpen ? <RulesPanel key="rules" /> : null;
  return (
    <>
      {shown !== "nothing" ? (
        <Lessons />
      ) : challenge.shown === "nothing" ? (
        <FirstVisitBanner />
      ) : (
        <Challenges />
      )}
      {networkOpen ? <NetworkPanel /> : findingsOpen ? <FindingsPanel /> : null}
      {/* The panel that the current lesson step needs comes first. */}
      {isDueFirst && !isCovered ? [due, rules, client] : [client, due, rules]}
      {isCovered ? null : connectOpen ? (
        <ConnectPanel />
      ) : shown === "nothing" ? (
        <Inspector />
      ) : null}
      {requestsOpen ? <RequestsPanel /> : <FeedPanel />}
    </>
  );
}
