/** Converts cluster views to and from JSON. Maps are stored as arrays in the same order. */
import {
  linksByKey,
  type ClusterNode,
  type ClusterView,
  type LinkView,
  type MessageFlight,
  type RequestView,
} from "@raftarium/observer";

interface NodeJson extends Omit<ClusterNode, "connections"> {
  readonly connections: readonly (readonly [number, "connecting" | "ready" | "backoff"])[];
}

export interface ViewJson extends Omit<ClusterView, "nodes" | "messages" | "links" | "requests"> {
  readonly nodes: readonly NodeJson[];
  readonly messages: readonly MessageFlight[];
  readonly links: readonly LinkView[];
  readonly requests: readonly RequestView[];
}

export function viewToJson(view: ClusterView): ViewJson {
  return {
    ...view,
    nodes: view.nodes.map((node) => ({ ...node, connections: [...node.connections] })),
    messages: [...view.messages.values()],
    links: [...view.links.values()],
    requests: [...view.requests.values()],
  };
}

export function viewFromJson(json: ViewJson): ClusterView {
  return {
    ...json,
    nodes: json.nodes.map((node) => ({ ...node, connections: new Map(node.connections) })),
    messages: new Map(json.messages.map((flight) => [flight.key, flight])),
    links: linksByKey(json.links),
    requests: new Map(json.requests.map((request) => [request.requestId, request])),
  };
}
