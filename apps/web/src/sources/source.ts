/** Where observations come from: a live cluster, a recording or a simulation. */
import type { ComponentType } from "react";
import type { Commands } from "../commands/types.ts";
import type { Timeline } from "../state/timeline.ts";

export interface Source {
  /** Begins to feed the timeline. @returns how to end it. */
  start(timeline: Timeline): () => void;
  /** What can be asked of this cluster. */
  readonly commands: Commands;
  /** Of a recording: where it lies, for links to it. Left out: nowhere. */
  readonly address?: string;
  /** A link to what is open now, so many seconds from its beginning; null: there is none. */
  readonly linkAt?: (atSeconds: string) => URLSearchParams | null;
  /** What shows it in place of the usual page. */
  readonly Page?: ComponentType;
}
