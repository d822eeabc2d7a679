/** Draws the clients next to the ring, and makes the row of each identified client a button. */
import type { Layout, Palette } from "@raftarium/scene";
import {
  clientsOf,
  drawClient,
  drawClientsTitle,
  rowExtentOf,
  type ClientsMark,
} from "@raftarium/scene/clients";
import { isJsonEqual, useSelector, useTimeline } from "../state/hooks.ts";
import { uiStore } from "../state/ui.ts";
import { SceneMark } from "./scene-mark.tsx";

export function useClients(layout: Layout): ClientsMark {
  return useTimeline(({ view, nowUs }) => clientsOf(view, nowUs, layout), isJsonEqual);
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

interface ButtonsProps {
  readonly layout: Layout;
  readonly onPress: (clientId: string, button: HTMLElement) => void;
}

/** The margins of a client's button, in pixels. */
const [BUTTON_LEFT, BUTTON_PADDING] = [12, 2];

export function ClientButtons({ layout, onPress }: ButtonsProps) {
  const { rows } = useClients(layout);
  const selectedId = useSelector(uiStore, (state) => state.selectedClientId);
  return rows.map((mark, at) => {
    const { clientId, name, alert, x } = mark;
    if (clientId === null) return null;
    const { top, height } = rowExtentOf(mark);
    const box = {
      left: BUTTON_LEFT,
      top: top - BUTTON_PADDING,
      width: x - BUTTON_LEFT - 4,
      height: height + 2 * BUTTON_PADDING,
    };
    // A client's first button keeps its React key, and so the focus, when its row changes.
    const isFirst = rows.findIndex((row) => row.clientId === clientId) === at;
    return (
      <button
        key={isFirst ? `first ${clientId}` : mark.key}
        type="button"
        className={clientId === selectedId ? "client-button selected" : "client-button"}
        style={box}
        aria-label={alert === "" ? `Client: ${name}` : `Client: ${name}, ${alert}`}
        aria-haspopup="menu"
        onClick={(event) => onPress(clientId, event.currentTarget)}
      />
    );
  });
}
