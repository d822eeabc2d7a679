/**
 * The right column, which holds the lessons, client, pending events, inspector, event feed and
 * network panels.
 */
import { FirstVisit } from "../lessons/first-visit.tsx";
import { lessonsPlace } from "../state/lessons-place.ts";
import { lazily } from "../ui/lazily.tsx";
import { useStore } from "../state/use.ts";
import { ClientPanel } from "./client/client-panel.tsx";
import { DuePanel } from "./due/due-panel.tsx";
import { FeedPanel } from "./feed/feed-panel.tsx";
import { Inspector } from "./inspector/inspector.tsx";
import { sheets } from "./sheets.ts";

const ConnectPanel = lazily(() => import("./connect/connect-panel.tsx"));
const NetworkPanel = lazily(() => import("./network/network-panel.tsx"));
const RequestsPanel = lazily(() => import("./requests/requests-panel.tsx"));
const Lessons = lazily(() => import("../lessons/lessons.tsx"));

export function SidePanels() {
  const { networkOpen, connectOpen, requestsOpen } = useStore(sheets);
  const { shown, isAsking } = useStore(lessonsPlace);
  const client = networkOpen ? <NetworkPanel key="network" /> : <ClientPanel key="client" />;
  const due = <DuePanel key="due" />;
  return (
    <>
      {shown === "nothing" ? <FirstVisit /> : <Lessons />}
      {/* The panel that the current lesson step needs comes first. */}
      {shown === "lesson" && !isAsking && !networkOpen ? [due, client] : [client, due]}
      {networkOpen ? null : connectOpen ? (
        <ConnectPanel />
      ) : shown === "nothing" ? (
        <Inspector />
      ) : null}
      {requestsOpen ? <RequestsPanel /> : <FeedPanel />}
    </>
  );
}
