/**
 * Draws the clients next to the ring. Screen readers get the same information from the client panel
 * and the feed.
 */
import type { Layout, Palette } from "@raftarium/scene";
import {
  clientsOf,
  drawClient,
  drawClientsTitle,
  type ClientsMark,
} from "@raftarium/scene/clients";
import { isSame, useTimeline } from "../state/hooks.ts";
import { SceneMark } from "./scene-mark.tsx";

export function useClients(layout: Layout): ClientsMark {
  return useTimeline(({ view, nowUs }) => clientsOf(view, nowUs, layout), isSame);
}

interface ColumnProps {
  readonly layout: Layout;
  readonly palette: Palette;
}

export function ClientColumn({ layout, palette }: ColumnProps) {
  const { title, rows } = useClients(layout);
  return (
    <g aria-hidden="true">
      {title && <SceneMark mark={title} palette={palette} draw={drawClientsTitle} />}
      {rows.map((mark) => (
        <SceneMark key={mark.key} mark={mark} palette={palette} draw={drawClient} />
      ))}
    </g>
  );
}
