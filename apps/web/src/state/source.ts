/** The interface of an observation source: a live cluster, a recording or a simulation. */
import type { ComponentType } from "react";
import type { ClusterCommands } from "../commands/types.ts";
import type { Timeline } from "./timeline.ts";

export interface ObservationSource {
  /** Starts feeding the timeline, and returns a function that stops the source. */
  start(timeline: Timeline): () => void;
  /** The commands that this cluster accepts. */
  readonly commands: ClusterCommands;
  /** The URL of a recording, used to build links to it. Omitted for other sources. */
  readonly address?: string;
  /**
   * Returns the query parameters of a link to the open run at `atSeconds`, or null if it cannot be
   * linked.
   */
  readonly linkAt?: (atSeconds: string) => URLSearchParams | null;
  /** A root component that replaces the default `App`. */
  readonly Page?: ComponentType;
}
