/** Describes the faults of clients, their effects, and the findings about clients. */
import { clientById, clientLabel, type ClientFault, type ClusterView } from "@raftarium/observer";
import {
  feedEvent,
  type ObservationInContext,
  type ObservationDescribers,
  type FeedEvent,
} from "./feed-event.ts";
import { richText, strong, type TextSpan } from "./spans.ts";

const FAULT_TEXTS: Readonly<Record<ClientFault, string>> = {
  cut: "was cut off from the cluster",
  refuse: "has its connections refused",
  "hold-responses": "has its responses held back",
  "hold-watches": "has its watch requests held back",
  "lose-response": "will lose the response to its next write",
  "lose-txn-response": "will lose the response to its next transaction",
};

function subject(view: ClusterView, clientId: string): TextSpan {
  const client = clientById(view, clientId);
  return strong(client === undefined ? clientId : clientLabel(client));
}

function describeSettings(
  described: ObservationInContext<"client-settings-changed">,
): FeedEvent | null {
  const { body, view } = described;
  const ids = [
    ...(view.clients ?? []).map(({ id }) => id),
    ...body.clients.map(({ clientId }) => clientId),
  ];
  const sentences = [...new Set(ids)].flatMap((id) => {
    const before = clientById(view, id);
    const { name = "", fault } = body.clients.find(({ clientId }) => clientId === id) ?? {};
    const client = subject(view, id);
    if (fault !== before?.fault) {
      if (fault !== undefined) return [richText`${client} ${FAULT_TEXTS[fault]}`];
      // A `lose-` fault ends by itself after one lost response, which has its own feed line.
      if (before?.fault?.startsWith("lose-") === true) return [];
      return [richText`The connections of ${client} were restored`];
    }
    const isRenamed = name !== "" && name !== before?.name;
    return isRenamed ? [richText`${client} was named ${strong(name)}`] : [];
  });
  if (sentences.length === 0) return null;
  return feedEvent(
    null,
    sentences.reduce((before, after) => richText`${before}. ${after}`),
  );
}

function describeEvent({
  nodeId,
  body,
  view,
}: ObservationInContext<"client-event">): FeedEvent | null {
  const { event: happened, clientId } = body;
  if (happened.kind === "write" && happened.response === "lost") {
    const client = subject(view, clientId);
    return feedEvent(
      null,
      richText`A write of ${client} committed at revision ${happened.revision}, but its response was lost`,
    );
  }
  if (happened.kind === "watch-held") {
    const words = richText`holds back a watch request of ${subject(view, clientId)}`;
    return feedEvent(nodeId, words, { isBarrier: false, underLoad: null });
  }
  if (happened.kind === "watch-ended" && happened.cause === "compacted") {
    const reason = `the history before revision ${happened.compactRevision} was compacted`;
    const words = richText`cancelled a watch of ${subject(view, clientId)}: ${reason}`;
    return feedEvent(nodeId, words, { isBarrier: false });
  }
  return null;
}

export const clientDescribers: ObservationDescribers = {
  "client-settings-changed": describeSettings,
  "client-event": describeEvent,
  "client-reset": ({ body, view }) =>
    feedEvent(null, richText`The connections of ${subject(view, body.clientId)} were reset`),
  "client-finding"({ body: { finding }, view }) {
    const { kind, clientId, atUs, severity, summary } = finding;
    // A finding is reported again whenever the state is resent.
    const isKnown = view.findings?.some(
      (known) => known.kind === kind && known.clientId === clientId && known.atUs === atUs,
    );
    if (isKnown === true) return null;
    const label = severity === "failure" ? "Failure" : "Warning";
    return feedEvent(null, richText`${label} in ${subject(view, clientId)}: ${summary}`);
  },
};
